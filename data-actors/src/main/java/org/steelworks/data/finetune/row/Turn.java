package org.steelworks.data.finetune.row;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.InvalidConversation;
import org.steelworks.text.chat.ReasoningTags;
import org.steelworks.text.chat.ToolCall;

/**
 * A mutable builder for one chat message. It tracks the dataset fields that the message came from, and {@link #buildAndMarkUsed}
 * marks them as used.
 */
final class Turn {
    static final String SYSTEM = "system";
    static final String USER = "user";
    static final String ASSISTANT = "assistant";
    static final String TOOL = "tool";

    /**
     * A dataset field that contributed to this message.
     *
     * @param use the field's purpose, or null for message content
     * @param expectedText the text that is used to check whether the chat template rendered the field, or null
     */
    private record Source(RowValue value, Use use, String expectedText) {}

    private final String role;
    private final String location;
    private final StringBuilder content = new StringBuilder();
    private final StringBuilder reasoning = new StringBuilder();
    private final List<ToolCall> calls = new ArrayList<>();
    private final List<Source> sources = new ArrayList<>();
    private boolean includedInLoss = true;
    private String callId = "";
    private String toolName = "";
    private JsonNode response = MissingNode.getInstance();

    /** The text before calls or definitions were taken out of it, or null if none were. */
    private String writtenContent;

    /** @param location the path of the message's text, for error messages */
    Turn(String role, String location) {
        this.role = role;
        this.location = location;
    }

    boolean hasRole(String other) {
        return role.equals(other);
    }

    String location() {
        return location;
    }

    String content() {
        return content.toString();
    }

    /** The text as the row has it, including the calls that are written in it. */
    String writtenContent() {
        return writtenContent == null ? content() : writtenContent;
    }

    boolean hasCalls() {
        return !calls.isEmpty();
    }

    /** Replaces the text by what remains of it, and adds the calls that were written in it. */
    void replaceText(String rest, List<ToolCall> writtenCalls) {
        writtenContent = writtenContent();
        content.replace(0, content.length(), rest);
        for (ToolCall call : writtenCalls) {
            requireEncodable(call.text(), sources.get(0).value());
            calls.add(call);
        }
    }

    /** Reports another use of the fields that hold the text. */
    void alsoUseText(Use use, String detail) {
        sources.stream()
                .filter(source -> source.use() == null)
                .forEach(source -> source.value().alsoUse(use, detail));
    }

    /**
     * Returns a message with a part of this one's text.
     *
     * @param isFirst whether it takes over the fields and IDs
     */
    Turn part(String partRole, String text, boolean isFirst) {
        Turn part = new Turn(partRole, location);
        part.content.append(text);
        if (isFirst) {
            part.sources.addAll(sources);
            part.callId = callId;
            part.toolName = toolName;
        }
        return part;
    }

    boolean isEmpty() {
        return calls.isEmpty() && content().isBlank();
    }

    boolean isIncludedInLoss() {
        return includedInLoss;
    }

    Turn append(String text, RowValue sourceField) {
        content.append(requireEncodable(text, sourceField));
        sources.add(new Source(sourceField, null, null));
        return this;
    }

    /** Appends a text as a new line. */
    void appendLine(String text, RowValue sourceField) {
        if (content().isBlank()) {
            content.setLength(0);
        }
        append(content.isEmpty() ? text : "\n" + text, sourceField);
    }

    /** Adds reasoning to an assistant turn, unless its content already starts with a reasoning tag. Ignores null. */
    void addReasoning(RowValue sourceField) {
        boolean isText = sourceField != null && sourceField.node().isTextual() && !sourceField.isEmpty();
        if (isText && hasRole(ASSISTANT) && !ReasoningTags.ANGLE.areAtStartOf(content())) {
            String text = requireEncodable(sourceField.scalar().strip(), sourceField);
            if (reasoning.indexOf(text) != 0) {
                reasoning.append(reasoning.isEmpty() ? "" : "\n\n").append(text);
            }
            sources.add(new Source(sourceField, Use.REASONING, text));
        }
    }

    void addToolCall(ToolCall toolCall, RowValue name, RowValue arguments) {
        requireEncodable(toolCall.text(), name);
        calls.add(toolCall);
        sources.add(new Source(name, Use.CALL, toolCall.name()));
        if (arguments != null) {
            sources.add(new Source(arguments, Use.CALL, toolCall.name()));
        }
    }

    /**
     * Reads a tool call ID or tool name, or returns an empty string for null. The field counts as used only if the chat
     * template renders it.
     */
    String readIdentifier(RowValue value, Use use) {
        if (value == null || !value.node().isValueNode()) {
            return "";
        }
        sources.add(new Source(value, use, ""));
        return requireEncodable(value.scalar(), value);
    }

    /** Reads the tool call ID and tool name of a tool result message. */
    void readToolResultIds(RowValue message) {
        callId = readIdentifier(message.field(List.of("tool_call_id", "tool_use_id", "call_id")), Use.CALL_ID);
        toolName = readIdentifier(message.field("name"), Use.TOOL_NAME);
    }

    /** Takes the value of an element of {@code tool_responses} as this result. */
    void respond(RowValue value) {
        response = value.node();
        content.append(requireEncodable(response.isTextual() ? response.textValue() : response.toString(), value));
        // A template may write the value in its own notation, so no text is expected.
        sources.add(new Source(value, Use.RESULT, null));
    }

    /** Tracks a metadata field of the message, such as its role. Ignores null. */
    void trackMetadata(RowValue value, Use use) {
        if (value != null) {
            // A loss flag on a non-assistant turn matters only for some values of "learn", so the encoder determines
            // whether it counts as used.
            sources.add(new Source(value, use, use == Use.LOSS && !hasRole(ASSISTANT) ? "" : null));
        }
    }

    void excludeFromLoss() {
        includedInLoss = false;
    }

    /**
     * Merges the next assistant turn into this one if they form one message: consecutive tool calls, text followed by a
     * tool call, or any turn after an empty one. Returns whether they were merged.
     */
    boolean tryMerge(Turn next) {
        boolean addsCalls =
                !next.calls.isEmpty() && (calls.isEmpty() || next.content().isBlank());
        if (!addsCalls && !isEmpty()) {
            return false;
        }
        if (writtenContent != null || next.writtenContent != null) {
            writtenContent = (writtenContent() + "\n" + next.writtenContent()).strip();
        }
        if (!next.content().isBlank()) {
            content.append(content.isEmpty() ? "" : "\n").append(next.content);
        }
        reasoning.append(reasoning.isEmpty() || next.reasoning.isEmpty() ? "" : "\n\n");
        reasoning.append(next.reasoning);
        calls.addAll(next.calls);
        sources.addAll(next.sources);
        includedInLoss &= next.includedInLoss;
        return true;
    }

    ChatMessage message() {
        return new ChatMessage(role, content(), calls, reasoning.toString(), callId, toolName, response);
    }

    /**
     * Builds the message and marks its source fields as used.
     *
     * @param assistantUse the use to record for the content of an assistant turn
     */
    ChatMessage buildAndMarkUsed(Use assistantUse) {
        Use contentUse = switch (role) {
            case SYSTEM -> Use.SYSTEM;
            case USER -> Use.PROMPT;
            case TOOL -> Use.RESULT;
            default -> assistantUse;
        };
        ChatMessage message = message();
        for (Source source : sources) {
            if (source.use() == null) {
                source.value().use(contentUse, message.content());
            } else {
                source.value().use(source.use(), source.expectedText());
            }
        }
        return message;
    }

    private static String requireEncodable(String text, RowValue sourceField) {
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NOT_TEXT,
                    sourceField.location(),
                    "holds half of a surrogate pair",
                    "characters that UTF-8 has");
        }
        return text;
    }
}
