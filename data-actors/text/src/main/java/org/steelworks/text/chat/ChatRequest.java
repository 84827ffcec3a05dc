package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Map;

/**
 * The input of a chat template.
 *
 * @param tools a JSON array of the functions that the assistant may call, or null if there are none
 * @param options additional template variables, such as {@code enable_thinking}
 */
public record ChatRequest(List<ChatMessage> messages, JsonNode tools, Map<String, JsonNode> options) {
    public ChatRequest {
        messages = List.copyOf(messages);
        options = Map.copyOf(options);
    }

    /** A request without tools or options. */
    public ChatRequest(List<ChatMessage> messages) {
        this(messages, null, Map.of());
    }
}
