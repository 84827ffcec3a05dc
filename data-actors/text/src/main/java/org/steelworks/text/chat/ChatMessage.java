package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.stream.Stream;

/**
 * One turn of a conversation.
 *
 * @param role system, user, assistant or another name without line breaks
 * @param content the literal message text
 * @param calls the assistant's tool calls
 * @param reasoning the template's {@code reasoning_content}, or empty
 * @param callId the ID of the call that a tool result answers, or empty
 * @param name the function that produced a tool result, or empty
 * @param response a tool result as the value of Gemma's {@code tool_responses}, or a missing node. Templates that do not
 *     read that field get the content
 */
@RecordBuilder
public record ChatMessage(
        String role,
        String content,
        List<ToolCall> calls,
        String reasoning,
        String callId,
        String name,
        JsonNode response)
        implements ChatMessageBuilder.With {

    public ChatMessage {
        if (role.isBlank() || role.indexOf('\n') >= 0) {
            throw new IllegalArgumentException(
                    "a message's role is one word such as system, user or assistant, got '" + role + "'");
        }
        calls = List.copyOf(calls);
    }

    public ChatMessage(
            String role, String content, List<ToolCall> calls, String reasoning, String callId, String name) {
        this(role, content, calls, reasoning, callId, name, MissingNode.getInstance());
    }

    /** A turn with text and calls. */
    public ChatMessage(String role, String content, List<ToolCall> calls) {
        this(role, content, calls, "", "", "");
    }

    /** A text-only turn. */
    public ChatMessage(String role, String content) {
        this(role, content, List.of());
    }

    /** Whether the answer has reasoning, in its field or in a block at the start of its text. An empty block is none. */
    public boolean hasReasoning() {
        return !reasoning.isEmpty()
                || Stream.of(ReasoningTags.values()).anyMatch(tags -> {
                    boolean lacksOpeningTag = content.contains(tags.close()) && !content.contains(tags.open());
                    return !Reasoning.split(content, lacksOpeningTag, tags)
                            .text()
                            .isEmpty();
                });
    }

    /** The same message with its reasoning as a block at the start of its text. */
    public ChatMessage withInlineReasoning() {
        return reasoning.isEmpty()
                ? this
                : withReasoning("")
                        .withContent(Reasoning.OPEN + "\n" + reasoning + "\n" + Reasoning.CLOSE + "\n\n" + content);
    }

    /** The same message, in which a closed reasoning block at the start of an answer has become its reasoning. */
    ChatMessage withSeparateReasoning(ReasoningTags modelTags) {
        // The output lacks the opening tag if the prompt had it.
        boolean isOpened = modelTags == ReasoningTags.CHANNEL
                && reasoning.isEmpty()
                && content.contains(modelTags.close())
                && !content.contains(modelTags.tokens().get(0));
        ReasoningTags tags = modelTags.in(content, isOpened);
        if (!role.equals("assistant") || !(isOpened || tags.areAtStartOf(content)) || !content.contains(tags.close())) {
            return this;
        }
        Reasoning parts = Reasoning.split(content, isOpened, tags);
        return withReasoning(parts.text()).withContent(parts.answer());
    }

    /** The content, followed by the tool calls as text. */
    public String text() {
        if (calls.isEmpty()) {
            return content;
        }
        StringBuilder text = new StringBuilder(content);
        for (ToolCall call : calls) {
            text.append(text.isEmpty() ? "" : "\n").append(call.text());
        }
        return text.toString();
    }
}
