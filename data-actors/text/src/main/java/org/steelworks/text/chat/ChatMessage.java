package org.steelworks.text.chat;

import java.util.List;

/**
 * One turn of a conversation.
 *
 * @param role who speaks: system, user, assistant or another name without line breaks
 * @param content what is said, taken literally
 * @param calls functions that an assistant wants to be called
 * @param reasoning what a template gets as {@code reasoning_content}, or empty
 * @param callId the id of the call that a tool's result answers, or empty
 * @param name the function that a tool's result comes from, or empty
 */
public record ChatMessage(
        String role, String content, List<ToolCall> calls, String reasoning, String callId, String name) {

    public ChatMessage {
        if (role.isBlank() || role.indexOf('\n') >= 0) {
            throw new IllegalArgumentException(
                    "a message's role is one word such as system, user or assistant, got '" + role + "'");
        }
        calls = List.copyOf(calls);
    }

    /** A turn with text and calls. */
    public ChatMessage(String role, String content, List<ToolCall> calls) {
        this(role, content, calls, "", "", "");
    }

    /** A turn that is text alone. */
    public ChatMessage(String role, String content) {
        this(role, content, List.of());
    }

    /** The same message with another text. */
    public ChatMessage withContent(String text) {
        return new ChatMessage(role, text, calls, reasoning, callId, name);
    }

    /** The same message with other reasoning. */
    public ChatMessage withReasoning(String text) {
        return new ChatMessage(role, content, calls, text, callId, name);
    }

    /** The same message with its reasoning as a block at the start of its text. */
    public ChatMessage withInlineReasoning() {
        return reasoning.isEmpty()
                ? this
                : withReasoning("")
                        .withContent(Reasoning.OPEN + "\n" + reasoning + "\n" + Reasoning.CLOSE + "\n\n" + content);
    }

    /** All that is said, calls included. */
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
