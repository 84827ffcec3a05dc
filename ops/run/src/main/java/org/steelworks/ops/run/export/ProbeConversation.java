package org.steelworks.ops.run.export;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.ToolCall;

/**
 * A synthetic conversation for probing a chat template. Its values are unique markers that can be located in the
 * rendered output.
 *
 * @param turns the messages, at most ten, because a marker has one digit
 * @param system whether a system message comes first
 * @param tools the number of tool definitions
 */
record ProbeConversation(List<Turn> turns, boolean system, int tools) {

    private static final String PREFIX = "Sample0";
    /**
     * Matches a marker. Markers have nine alphanumeric characters, as Mistral requires for tool call IDs. The groups
     * are the slot letter and the index.
     */
    static final Pattern MARKER = Pattern.compile(PREFIX + "([A-O])(\\d)");

    /** A kind of message, with its role and its number of tool calls. */
    enum Turn {
        USER("user", 0),
        ANSWER("assistant", 0),
        CALL("assistant", 1),
        TWO_CALLS("assistant", 2),
        ANSWER_AND_CALL("assistant", 1),
        RESULT("tool", 0);

        private final String role;
        private final int calls;

        Turn(String role, int calls) {
            this.role = role;
            this.calls = calls;
        }
    }

    /** A field of a conversation, with the Go template expression that reads it in Ollama. */
    enum Slot {
        SYSTEM("$.System"),
        USER(".Content"),
        ANSWER(".Content"),
        RESULT(".Content"),
        QUOTED_RESULT("json .Content"),
        RESULT_NAME(".ToolName"),
        RESULT_ID(".ToolCallID"),
        CALL_NAME(".Function.Name"),
        CALL_ID(".ID"),
        ARGUMENTS("json .Function.Arguments"),
        TOOL("json ."),
        FUNCTION("json .Function"),
        TOOL_NAME(".Function.Name"),
        DESCRIPTION(".Function.Description"),
        PARAMETERS("json .Function.Parameters");

        private static final List<Slot> ALL = List.of(values());
        final String expression;

        Slot(String expression) {
            this.expression = expression;
        }

        static Slot of(String letter) {
            return ALL.get(letter.charAt(0) - 'A');
        }

        /** @param index the index of the message, of the call within its message, or of the tool */
        String marker(int index) {
            return PREFIX + (char) ('A' + ALL.indexOf(this)) + index;
        }
    }

    /** Returns a copy with different turns. */
    ProbeConversation withTurns(Turn... otherTurns) {
        return new ProbeConversation(List.of(otherTurns), system, tools);
    }

    /** Returns the role of a turn, or an empty string if the index is out of range. */
    String role(int turn) {
        return turn < 0 || turn >= turns.size() ? "" : turns.get(turn).role;
    }

    int calls(int turn) {
        return turns.get(turn).calls;
    }

    String content(int turn) {
        return switch (turns.get(turn)) {
            case USER -> Slot.USER.marker(turn);
            case ANSWER, ANSWER_AND_CALL -> Slot.ANSWER.marker(turn);
            // the quotation mark shows whether the template writes a result as JSON
            case RESULT -> Slot.RESULT.marker(turn) + '"';
            case CALL, TWO_CALLS -> "";
        };
    }

    ChatRequest request() {
        List<ChatMessage> messages = new ArrayList<>();
        if (system) {
            messages.add(new ChatMessage("system", Slot.SYSTEM.marker(0)));
        }
        for (int turn = 0; turn < turns.size(); turn++) {
            List<ToolCall> calls = IntStream.range(0, calls(turn))
                    .mapToObj(call ->
                            new ToolCall(Slot.CALL_NAME.marker(call), arguments(call), Slot.CALL_ID.marker(call)))
                    .toList();
            messages.add(
                    role(turn).equals("tool")
                            ? new ChatMessage(
                                    "tool",
                                    content(turn),
                                    calls,
                                    "",
                                    Slot.RESULT_ID.marker(turn),
                                    Slot.RESULT_NAME.marker(turn))
                            : new ChatMessage(role(turn), content(turn), calls));
        }
        ArrayNode toolDefinitions = JsonNodeFactory.instance.arrayNode();
        IntStream.range(0, tools).forEach(index -> toolDefinitions.add(tool(index)));
        return new ChatRequest(messages, tools == 0 ? null : toolDefinitions, Map.of());
    }

    /** Replaces each JSON value of this sample in a template's output by its marker. */
    String withMarkers(String output) {
        String text = output;
        for (int index = 0; index < tools; index++) {
            text = replace(text, tool(index), Slot.TOOL.marker(index));
            text = replace(text, tool(index).at("/function"), Slot.FUNCTION.marker(index));
            text = replace(text, tool(index).at("/function/parameters"), Slot.PARAMETERS.marker(index));
        }
        for (int turn = 0; turn < turns.size(); turn++) {
            for (int call = 0; call < calls(turn); call++) {
                text = replace(text, arguments(call), Slot.ARGUMENTS.marker(call));
            }
            if (role(turn).equals("tool")) {
                text = replace(text, JsonNodeFactory.instance.textNode(content(turn)), Slot.QUOTED_RESULT.marker(turn))
                        .replace(content(turn), Slot.RESULT.marker(turn));
            }
        }
        return text;
    }

    /**
     * Returns whether the text contains probe data that was not replaced by a marker, such as an individual tool
     * argument.
     */
    static boolean hasUnmarkedValue(String text) {
        return MARKER.matcher(text).replaceAll("").contains(PREFIX);
    }

    /** Ignores white space, because Ollama can only write compact JSON. */
    private static String replace(String text, JsonNode value, String marker) {
        return text.replaceAll(
                value.toString()
                        .chars()
                        .mapToObj(Character::toString)
                        .map(Pattern::quote)
                        .collect(Collectors.joining("\\s*")),
                marker);
    }

    private static JsonNode arguments(int index) {
        return JsonNodeFactory.instance.objectNode().put(PREFIX + "key", PREFIX + "value" + index);
    }

    private static JsonNode tool(int index) {
        ObjectNode tool = JsonNodeFactory.instance.objectNode().put("type", "function");
        ObjectNode parameters = tool.putObject("function")
                .put("name", Slot.TOOL_NAME.marker(index))
                .put("description", Slot.DESCRIPTION.marker(index))
                .putObject("parameters")
                .put("type", "object");
        parameters
                .putObject("properties")
                .putObject(PREFIX + "key")
                .put("type", "string")
                .put("description", PREFIX + "text" + index);
        parameters.putArray("required").add(PREFIX + "key");
        return tool;
    }
}
