package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.text.chat.template.value.MarkedText;

/** Converts messages and JSON to the values that a chat template gets. */
final class TemplateValues {
    /**
     * The standard roles, which templates may embed in special tokens such as {@code <|user|>}. Any other role is
     * marked as message text, so that it cannot form a special token.
     */
    private static final Set<String> ROLES = Set.of("system", "user", "assistant", "tool", "developer");

    private TemplateValues() {}

    /** Converts JSON to template values, and applies the mark to all strings and keys. Null stays null. */
    static Object json(JsonNode value, char mark) {
        if (value == null || value.isNull()) {
            return null;
        }
        if (value.isObject()) {
            Map<MarkedText, Object> fields = new LinkedHashMap<>();
            value.fields()
                    .forEachRemaining(
                            field -> fields.put(MarkedText.of(field.getKey(), mark), json(field.getValue(), mark)));
            return fields;
        }
        if (value.isArray()) {
            List<Object> elements = new ArrayList<>();
            value.forEach(element -> elements.add(json(element, mark)));
            return elements;
        }
        if (value.isBoolean()) {
            return value.booleanValue();
        }
        if (value.isIntegralNumber()) {
            return value.canConvertToLong() ? (Object) value.longValue() : value.bigIntegerValue();
        }
        if (value.isNumber()) {
            return value.doubleValue();
        }
        return MarkedText.of(value.asText(), mark);
    }

    /**
     * Converts a message to OpenAI's format. Key order is fixed, because some templates serialize the whole message.
     */
    static Map<String, Object> message(ChatMessage message, int index) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("role", ROLES.contains(message.role()) ? message.role() : MarkedText.ofMessage(message.role()));
        fields.put("content", MessagePart.content(message, index));
        if (!message.calls().isEmpty()) {
            fields.put(
                    "tool_calls",
                    message.calls().stream().map(call -> call(call, index)).toList());
        }
        putText(fields, "reasoning_content", message.reasoning(), MessagePart.REASONING.mark(index));
        putText(fields, "tool_call_id", message.callId(), MessagePart.ID.mark(index));
        putText(fields, "name", message.name(), MessagePart.NAME.mark(index));
        return fields;
    }

    /** Converts a tool result to an element of {@code tool_responses}. */
    static Map<String, Object> response(ChatMessage result, int index) {
        Map<String, Object> fields = new LinkedHashMap<>();
        putText(fields, "name", result.name(), MessagePart.NAME.mark(index));
        fields.put("response", json(result.response(), MessagePart.CONTENT.mark(index)));
        return fields;
    }

    private static Map<String, Object> call(ToolCall call, int index) {
        Map<String, Object> function = new LinkedHashMap<>();
        function.put("name", MarkedText.of(call.name(), MessagePart.CALLS.mark(index)));
        function.put("arguments", json(call.arguments(), MessagePart.CALLS.mark(index)));
        Map<String, Object> fields = new LinkedHashMap<>();
        putText(fields, "id", call.id(), MessagePart.ID.mark(index));
        fields.put("type", "function");
        fields.put("function", function);
        return fields;
    }

    private static void putText(Map<String, Object> fields, String key, String text, char mark) {
        if (!text.isEmpty()) {
            fields.put(key, MarkedText.of(text, mark));
        }
    }
}
