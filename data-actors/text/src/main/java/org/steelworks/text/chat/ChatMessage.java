package org.steelworks.text.chat;

import java.util.List;

/**
 * One turn of a conversation.
 *
 * @param role who speaks: system, user, assistant or another name without line breaks
 * @param content what is said, taken literally
 * @param calls functions that an assistant wants to be called
 */
public record ChatMessage(String role, String content, List<ToolCall> calls) {

    public ChatMessage {
        if (role.isBlank() || role.indexOf('\n') >= 0) {
            throw new IllegalArgumentException(
                    "a message's role is one word such as system, user or assistant, got '" + role + "'");
        }
        calls = List.copyOf(calls);
    }

    /** A turn that is text alone. */
    public ChatMessage(String role, String content) {
        this(role, content, List.of());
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
