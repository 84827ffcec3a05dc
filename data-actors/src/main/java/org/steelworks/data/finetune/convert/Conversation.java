package org.steelworks.data.finetune.convert;

import com.fasterxml.jackson.databind.JsonNode;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;

/** Lists of turns as sets have them. */
final class Conversation {
    private Conversation() {}

    /**
     * The list under a key.
     *
     * @param speaker key of a turn's speaker
     * @param text key of what it says
     * @throws MalformedRecord when it has no turn, or one of them lacks something
     */
    static JsonNode of(JsonNode record, String key, String speaker, String text) throws MalformedRecord {
        JsonNode turns = Fields.list(record, key);
        if (turns.isEmpty()) {
            throw new MalformedRecord("key \"" + key + "\" is empty, expected turns");
        }
        for (JsonNode turn : turns) {
            said(turn, speaker);
            said(turn, text);
        }
        return turns;
    }

    /** A text that must be there. */
    static String said(JsonNode object, String key) throws MalformedRecord {
        if (Fields.required(object, key).isNull()) {
            throw new MalformedRecord("key \"" + key + "\" is null, expected a string");
        }
        return Fields.text(object, key);
    }
}
