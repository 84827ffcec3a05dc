package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ToolCall;
import org.steelworks.text.chat.Turns;

/** Reads the messages of a chat request. Unknown keys are ignored, because clients send back whatever they have stored. */
final class ChatMessages {
    private static final Set<String> ROLES = Set.of("system", "user", "assistant", "tool");
    private static final Map<String, String> ALIASES = Map.of("developer", "system", "function", "tool");
    private static final Set<String> TEXT_PARTS = Set.of("text", "input_text", "output_text");
    private static final Set<String> EMPTY_VALUES = Set.of("[]", "{}", "false", "\"\"");
    private static final String TEXT_ONLY = "models accept only text input";

    private ChatMessages() {}

    static List<ChatMessage> of(RequestFields fields) {
        JsonNode value = fields.node("messages")
                .filter(JsonNode::isArray)
                .orElseThrow(() -> ApiError.invalid(
                        "messages", "messages must be a list such as [{\"role\":\"user\",\"content\":\"…\"}]"));
        if (value.isEmpty()) {
            throw ApiError.invalid("messages", "messages is empty: give at least one");
        }
        List<ChatMessage> messages = new ArrayList<>();
        for (int i = 0; i < value.size(); i++) {
            messages.add(message(RequestFields.nested(value.get(i), "messages[" + i + "]")));
        }
        return messages;
    }

    static ChatMessage message(RequestFields fields) {
        String rawRole = fields.text("role").orElse("");
        String role = ALIASES.getOrDefault(rawRole, rawRole);
        if (!ROLES.contains(role)) {
            throw ApiError.invalid(
                    fields.path("role"),
                    fields.path("role") + " must be system, user, assistant or tool, not '" + role + "'");
        }
        Turns.MEDIA_FIELDS.forEach(name -> fields.rejectUnlessNeutral(name, TEXT_ONLY, EMPTY_VALUES));
        fields.rejectUnlessNeutral("prefix", "an answer is always a new message", EMPTY_VALUES)
                .rejectUnlessNeutral("partial", "an answer is always a new message", EMPTY_VALUES);
        List<ToolCall> calls = calls(fields);
        if (!calls.isEmpty() && !role.equals("assistant")) {
            throw ApiError.invalid(
                    fields.path("tool_calls"), fields.path("tool_calls") + " is only for the role assistant");
        }
        return new ChatMessage(
                role,
                content(fields, "content", role),
                calls,
                role.equals("assistant") ? reasoning(fields) : "",
                textOrEmpty(fields, "tool_call_id"),
                textOrEmpty(fields, "name"));
    }

    private static String reasoning(RequestFields message) {
        return message.text("reasoning_content")
                .filter(text -> !text.isEmpty())
                .or(() -> message.node("reasoning").map(JsonNode::textValue))
                .orElse("");
    }

    /**
     * Returns an ID or name field as text, or an empty string if it is absent. Numbers are accepted, because some
     * clients send numeric call IDs.
     */
    static String textOrEmpty(RequestFields parent, String name) {
        return parent.node(name).map(JsonNode::asText).orElse("");
    }

    static String content(RequestFields fields, String name, String role) {
        String path = fields.path(name);
        JsonNode content = fields.node(name).orElse(null);
        if (content == null) {
            if (role.equals("assistant") || role.equals("tool")) {
                return "";
            }
            throw ApiError.invalid(path, path + " is missing");
        }
        if (content.isTextual()) {
            return content.textValue();
        }
        JsonNode first = content.path(0);
        if (role.equals("tool") && !first.isTextual() && !first.has("text") && !first.has("type")) {
            // A tool result that is itself JSON is serialised, as in fine-tuning.
            return content.toString();
        }
        if (!content.isArray()) {
            throw ApiError.invalid(path, path + " must be a string, not " + RequestFields.describe(content));
        }
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < content.size(); i++) {
            JsonNode part = content.get(i);
            text.append(part.isTextual() ? part.textValue() : part(RequestFields.nested(part, path + "[" + i + "]")));
        }
        return text.toString();
    }

    private static String part(RequestFields part) {
        String type = part.text("type").orElse("");
        if (type.equals("refusal")) {
            return part.text("refusal").orElse("");
        }
        if (!TEXT_PARTS.contains(type)) {
            throw ApiError.unsupported(
                    part.path("type"),
                    part.path("type") + " must be text: " + TEXT_ONLY + ", not "
                            + RequestFields.describe(part.json().path("type")));
        }
        return part.text("text").orElse("");
    }

    private static List<ToolCall> calls(RequestFields message) {
        List<ToolCall> calls = new ArrayList<>();
        message.objects("tool_calls")
                .forEach(call -> calls.add(call(call.object("function"), textOrEmpty(call, "id"))));
        if (calls.isEmpty()
                && message.node("function_call").filter(call -> !call.isEmpty()).isPresent()) {
            calls.add(call(message.object("function_call"), ""));
        }
        return calls;
    }

    /** Arguments that are not JSON stay a string, as in fine-tuning. */
    static ToolCall call(RequestFields function, String id) {
        JsonNode arguments = function.node("arguments")
                .filter(value -> !value.isTextual() || !value.textValue().isBlank())
                .map(value -> value.isTextual()
                        ? RequestFields.parse(value.textValue()).orElse(value)
                        : value)
                .orElseGet(JsonNodeFactory.instance::objectNode);
        return new ToolCall(function.name(), arguments, id);
    }
}
