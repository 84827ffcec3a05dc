package org.steelworks.data.finetune.convert;

import com.fasterxml.jackson.databind.JsonNode;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;

/** Copies OpenHermes conversations unchanged. */
final class OpenHermesReader implements RawReader {
    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        return ExampleLine.conversation(Conversation.requiredTurns(record, "conversations", "from", "value"));
    }
}
