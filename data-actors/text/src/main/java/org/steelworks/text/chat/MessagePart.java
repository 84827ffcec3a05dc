package org.steelworks.text.chat;

import java.util.List;
import org.steelworks.text.chat.template.value.MarkedText;

/** A part of a message. Each part of each message has its own mark in a {@link MarkedText}, which shows where a template put it. */
public enum MessagePart {
    CONTENT,
    REASONING,
    CALLS,
    ID,
    NAME;

    /** Messages after this number share one mark. */
    public static final int MAX_MESSAGES = 10_000;

    /** The mark of the tool definitions. */
    public static final char TOOLS = MarkedText.MESSAGE + 1;

    private static final int FIRST = TOOLS + 1;
    private static final int COUNT = values().length;

    /** The mark of this part in the message at the given index. */
    public char mark(int message) {
        return message < MAX_MESSAGES ? (char) (FIRST + message * COUNT + ordinal()) : MarkedText.MESSAGE;
    }

    /** The index of the message that a mark belongs to, or -1. */
    public static int message(char mark) {
        return mark < FIRST ? -1 : (mark - FIRST) / COUNT;
    }

    /**
     * A message's content with its marks. In an answer, the text before the first {@code </think>} is reasoning. The two tags of a
     * leading block are structure, like those that a template writes, so they may be special tokens.
     */
    public static MarkedText content(ChatMessage message, int index) {
        String text = message.content();
        int close = message.role().equals("assistant") ? text.indexOf(Reasoning.CLOSE) : -1;
        if (close < 0) {
            return MarkedText.of(text, CONTENT.mark(index));
        }
        boolean opens = text.stripLeading().startsWith(Reasoning.OPEN);
        int start = opens ? text.indexOf(Reasoning.OPEN) + Reasoning.OPEN.length() : 0;
        return MarkedText.joined(List.of(
                MarkedText.of(text.substring(0, start)),
                MarkedText.of(text.substring(start, close), REASONING.mark(index)),
                MarkedText.of(Reasoning.CLOSE, opens ? MarkedText.TEMPLATE : MarkedText.MESSAGE),
                MarkedText.of(text.substring(close + Reasoning.CLOSE.length()), CONTENT.mark(index))));
    }
}
