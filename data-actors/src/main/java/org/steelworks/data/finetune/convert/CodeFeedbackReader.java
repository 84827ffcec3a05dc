package org.steelworks.data.finetune.convert;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;

/** Converts Code-Feedback, renaming the roles user and assistant to human and gpt. */
final class CodeFeedbackReader implements RawReader {
    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        ArrayNode turns = JsonNodeFactory.instance.arrayNode();
        for (JsonNode message : Conversation.requiredTurns(record, "messages", "role", "content")) {
            String role = message.path("role").textValue();
            turns.addObject()
                    .put("from", speaker(role))
                    .put("value", message.path("content").textValue());
        }
        return ExampleLine.conversation(turns);
    }

    private static String speaker(String role) throws MalformedRecord {
        return switch (role) {
            case "user" -> "human";
            case "assistant" -> "gpt";
            default -> throw new MalformedRecord("role \"" + role + "\" is not known, expected user or assistant");
        };
    }
}
