package org.steelworks.data.finetune.convert;

import com.fasterxml.jackson.databind.JsonNode;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;

/**
 * Reads UltraFeedback preference pairs. A record has either the strings {@code chosen_response} and
 * {@code rejected_response}, or the message lists {@code chosen} and {@code rejected}, each with the prompt and a
 * response.
 */
final class UltraFeedbackReader implements RawReader {
    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        if (record.has("chosen_response")) {
            return ExampleLine.preference(
                    Conversation.requiredText(record, "instruction"),
                    Conversation.requiredText(record, "chosen_response"),
                    Conversation.requiredText(record, "rejected_response"));
        }
        String prompt = Conversation.requiredText(record, "prompt");
        return ExampleLine.preference(prompt, answer(record, "chosen", prompt), answer(record, "rejected", prompt));
    }

    private static String answer(JsonNode record, String key, String prompt) throws MalformedRecord {
        JsonNode messages = Conversation.requiredTurns(record, key, "role", "content");
        if (messages.size() < 2) {
            throw new MalformedRecord("key \"" + key + "\" has one message, expected the prompt and an answer");
        }
        if (!messages.get(0).path("content").textValue().equals(prompt)) {
            throw new MalformedRecord("key \"" + key + "\" begins with another text than \"prompt\" has");
        }
        return messages.get(1).path("content").textValue();
    }
}
