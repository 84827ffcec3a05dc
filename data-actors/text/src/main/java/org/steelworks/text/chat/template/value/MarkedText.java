package org.steelworks.text.chat.template.value;

import java.util.List;

/**
 * Text that knows of each of its characters whether a message brought it or the template. It equals every text of the same
 * characters.
 */
public final class MarkedText {
    /** The mark of the template's own text. All other marks are those of messages. */
    public static final char TEMPLATE = 0;

    /** The mark of a message's text whose exact origin is not tracked. */
    public static final char MESSAGE = 1;

    private final String text;
    /** As long as the text: who brought the character at the same place. */
    private final String marks;

    public MarkedText(String text, String marks) {
        this.text = text;
        this.marks = marks;
    }

    /** Text of the template, or of what it may trust. */
    public static MarkedText of(String text) {
        return of(text, TEMPLATE);
    }

    /** Text with one mark for all characters. */
    public static MarkedText of(String text, char mark) {
        return new MarkedText(text, String.valueOf(mark).repeat(text.length()));
    }

    /** Text of a message. */
    public static MarkedText ofMessage(String text) {
        return of(text, MESSAGE);
    }

    /** Several texts behind one another. */
    public static MarkedText joined(List<MarkedText> pieces) {
        StringBuilder text = new StringBuilder();
        StringBuilder marks = new StringBuilder();
        for (MarkedText piece : pieces) {
            text.append(piece.text);
            marks.append(piece.marks);
        }
        return new MarkedText(text.toString(), marks.toString());
    }

    /** Whether a message brought any of the characters from one place up to another. */
    public boolean hasMessage(int from, int to) {
        for (int at = from; at < to; at++) {
            if (marks.charAt(at) != TEMPLATE) {
                return true;
            }
        }
        return false;
    }

    /** Behind the last character that a message brought; 0 where none did. */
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

    /** A part of it. */
    public MarkedText cut(int from, int to) {
        return new MarkedText(text.substring(from, to), marks.substring(from, to));
    }

    /** The text from a position to its end. */
    public MarkedText from(int start) {
        return cut(start, length());
    }

    /** This text followed by another. */
    public MarkedText plus(MarkedText next) {
        return new MarkedText(text + next.text, marks + next.marks);
    }

    /** Characters as Python counts them. */
    public int size() {
        return text.codePointCount(0, text.length());
    }

    /** Where the character with this number begins. */
    public int place(int character) {
        return text.offsetByCodePoints(0, character);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof MarkedText that && text.equals(that.text);
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    /** The characters. */
    @Override
    public String toString() {
        return text;
    }
}
