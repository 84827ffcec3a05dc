package org.steelworks.data.finetune.convert;

import com.fasterxml.jackson.databind.JsonNode;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;

/** Validates the conversation fields of dataset records. */
final class Conversation {
    private Conversation() {}

    /**
     * Returns the list of turns under a key.
     *
     * @param roleKey the key of a turn's role
     * @param contentKey the key of a turn's content
     * @throws MalformedRecord if the list is empty or a turn lacks either key
     */
    static JsonNode requiredTurns(JsonNode record, String key, String roleKey, String contentKey)
            throws MalformedRecord {
        JsonNode turns = Fields.list(record, key);
        if (turns.isEmpty()) {
            throw new MalformedRecord("key \"" + key + "\" is empty, expected turns");
        }
        for (JsonNode turn : turns) {
            requiredText(turn, roleKey);
            requiredText(turn, contentKey);
        }
        return turns;
    }

    /** Returns a string field that must be present and not null. */
    static String requiredText(JsonNode object, String key) throws MalformedRecord {
        if (Fields.required(object, key).isNull()) {
            throw new MalformedRecord("key \"" + key + "\" is null, expected a string");
        }
        return Fields.text(object, key);
    }
}
