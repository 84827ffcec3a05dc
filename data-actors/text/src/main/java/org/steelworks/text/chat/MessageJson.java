package org.steelworks.text.chat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.ArrayList;
import java.util.List;

/** Converts messages to the format of OpenAI's API, and back. */
public final class MessageJson {
    private static final JsonMapper JSON = JsonMapper.builder()
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();

    private MessageJson() {}

    /** Writes messages. A call's arguments become JSON text, and empty optional fields are omitted. */
    public static ArrayNode write(List<ChatMessage> messages) {
        ArrayNode list = JSON.createArrayNode();
        for (ChatMessage message : messages) {
            ObjectNode json = list.addObject().put("role", message.role()).put("content", message.content());
            putText(json, "reasoning_content", message.reasoning());
            for (ToolCall call : message.calls()) {
                ObjectNode entry = json.withArray("tool_calls").addObject();
                putText(entry, "id", call.id());
                entry.put("type", "function")
                        .putObject("function")
                        .put("name", call.name())
                        .set("arguments", ToolSupport.withStringArguments(call).arguments());
            }
            putText(json, "tool_call_id", message.callId());
            putText(json, "name", message.name());
        }
        return list;
    }

    private static void putText(ObjectNode json, String key, String text) {
        if (!text.isEmpty()) {
            json.put(key, text);
        }
    }

    /** Reads the result of {@link #write}. */
    public static List<ChatMessage> read(JsonNode list) {
        List<ChatMessage> messages = new ArrayList<>();
        for (JsonNode json : list) {
            List<ToolCall> calls = new ArrayList<>();
            for (JsonNode call : json.path("tool_calls")) {
                calls.add(new ToolCall(
                        call.at("/function/name").asText(),
                        arguments(call.at("/function/arguments").asText()),
                        call.path("id").asText()));
            }
            messages.add(new ChatMessage(
                    json.path("role").asText(),
                    json.path("content").asText(),
                    calls,
                    json.path("reasoning_content").asText(),
                    json.path("tool_call_id").asText(),
                    json.path("name").asText()));
        }
        return messages;
    }

    private static JsonNode arguments(String text) {
        try {
            return text.isBlank() ? TextNode.valueOf(text) : JSON.readTree(text);
        } catch (JsonProcessingException notJson) {
            return TextNode.valueOf(text);
        }
    }
}
