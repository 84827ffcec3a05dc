package org.steelworks.text.chat;

import java.util.List;
import org.steelworks.text.chat.template.value.MarkedText;

/**
 * A field of a chat message. Each field of each message has a distinct mark, a per-character provenance tag in
 * {@link MarkedText}, so that it can be located in the rendered template.
 */
public enum MessagePart {
    CONTENT,
    REASONING,
    CALLS,
    ID,
    NAME;

    /** The number of messages that get distinct marks. Later messages share {@link MarkedText#MESSAGE}. */
    public static final int MAX_MESSAGES = 10_000;

    /** The mark of the tool definitions. */
    public static final char TOOLS = MarkedText.MESSAGE + 1;

    private static final int FIRST_MARK = TOOLS + 1;
    private static final int COUNT = values().length;

    /** The mark of this part in the message at the given index. */
    public char mark(int messageIndex) {
        return messageIndex < MAX_MESSAGES
                ? (char) (FIRST_MARK + messageIndex * COUNT + ordinal())
                : MarkedText.MESSAGE;
    }

    /** The index of the message that a mark belongs to, or -1. */
    public static int message(char mark) {
        return mark < FIRST_MARK || mark == MarkedText.LITERAL ? -1 : (mark - FIRST_MARK) / COUNT;
    }

    /**
     * Returns a message's content, tagged with its marks. In an assistant message, the text before the first
     * {@code </think>} is marked as reasoning. The tags of a leading reasoning block are marked as template text, so
     * they can be encoded as special tokens.
     */
    public static MarkedText content(ChatMessage message, int index) {
        String text = message.content();
        int closeTagIndex = message.role().equals("assistant") ? text.indexOf(Reasoning.CLOSE) : -1;
        if (closeTagIndex < 0) {
            return MarkedText.of(text, CONTENT.mark(index));
        }
        boolean startsWithOpenTag = text.stripLeading().startsWith(Reasoning.OPEN);
        int start = startsWithOpenTag ? text.indexOf(Reasoning.OPEN) + Reasoning.OPEN.length() : 0;
        return MarkedText.concat(List.of(
                MarkedText.of(text.substring(0, start)),
                MarkedText.of(text.substring(start, closeTagIndex), REASONING.mark(index)),
                MarkedText.of(Reasoning.CLOSE, startsWithOpenTag ? MarkedText.TEMPLATE : MarkedText.MESSAGE),
                MarkedText.of(text.substring(closeTagIndex + Reasoning.CLOSE.length()), CONTENT.mark(index))));
    }
}
