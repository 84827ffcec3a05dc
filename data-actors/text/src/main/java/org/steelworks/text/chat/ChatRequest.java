package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Map;

/**
 * What a chat template renders as the prompt of an answer.
 *
 * @param tools functions that the assistant may call, a JSON array; null if there are none
 * @param options further variables of the template, such as {@code enable_thinking}
 */
public record ChatRequest(List<ChatMessage> messages, JsonNode tools, Map<String, JsonNode> options) {
    public ChatRequest {
        messages = List.copyOf(messages);
        options = Map.copyOf(options);
    }

    /** Only messages. */
    public ChatRequest(List<ChatMessage> messages) {
        this(messages, null, Map.of());
    }
}
