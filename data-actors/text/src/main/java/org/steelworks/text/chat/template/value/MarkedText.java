package org.steelworks.text.chat.template.value;

import java.util.List;

/**
 * A string with a mark for each character that records its origin: the template or a message. Equality ignores the
 * marks.
 */
public final class MarkedText {
    /**
     * The mark for characters that come from the template. Any other mark means that a character comes from a message.
     */
    public static final char TEMPLATE = 0;

    /** The mark of a message's text whose exact origin is not tracked. */
    public static final char MESSAGE = 1;

    /** The mark of a message's character that is not part of any added token, special or not. */
    public static final char LITERAL = Character.MAX_VALUE;

    private final String text;
    /** One mark per character of the text. */
    private final String marks;

    public MarkedText(String text, String marks) {
        this.text = text;
        this.marks = marks;
    }

    /** Marks a text as trusted template text. */
    public static MarkedText of(String text) {
        return of(text, TEMPLATE);
    }

    /** Text with one mark for all characters. */
    public static MarkedText of(String text, char mark) {
        return new MarkedText(text, String.valueOf(mark).repeat(text.length()));
    }

    /** Marks a text as message text. */
    public static MarkedText ofMessage(String text) {
        return of(text, MESSAGE);
    }

    /** Concatenates texts. */
    public static MarkedText concat(List<MarkedText> pieces) {
        StringBuilder text = new StringBuilder();
        StringBuilder marks = new StringBuilder();
        for (MarkedText piece : pieces) {
            text.append(piece.text);
            marks.append(piece.marks);
        }
        return new MarkedText(text.toString(), marks.toString());
    }

    /** Whether any character in {@code [from, to)} comes from a message. */
    public boolean containsMessageText(int from, int to) {
        for (int at = from; at < to; at++) {
            if (marks.charAt(at) != TEMPLATE) {
                return true;
            }
        }
        return false;
    }

    /** Whether any character in {@code [from, to)} is marked as {@link #LITERAL}. */
    public boolean containsLiteral(int from, int to) {
        return marks.substring(from, to).indexOf(LITERAL) >= 0;
    }

    /** The index after the last character that comes from a message, or 0 if there is none. */
    public int endOfMessages() {
        int end = marks.length();
        while (end > 0 && marks.charAt(end - 1) == TEMPLATE) {
            end--;
        }
        return end;
    }

    public String marks() {
        return marks;
    }

    public int length() {
        return text.length();
    }

    /** Returns the range {@code [from, to)} with its marks. */
    public MarkedText substring(int from, int to) {
        return new MarkedText(text.substring(from, to), marks.substring(from, to));
    }

    /** The text from a position to its end. */
    public MarkedText from(int start) {
        return substring(start, length());
    }

    /** This text followed by another. */
    public MarkedText plus(MarkedText next) {
        return new MarkedText(text + next.text, marks + next.marks);
    }

    /** The number of code points, like Python's {@code len}. */
    public int codePointCount() {
        return text.codePointCount(0, text.length());
    }

    /** The UTF-16 offset of the code point with this index. */
    public int offsetOf(int codePointIndex) {
        return text.offsetByCodePoints(0, codePointIndex);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof MarkedText that && text.equals(that.text);
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    /** The text without its marks. */
    @Override
    public String toString() {
        return text;
    }
}
