package org.steelworks.text.chat.template.value;

import java.util.List;

/**
 * Text that knows of each of its characters whether a message brought it or the template. It equals every text of the same
 * characters.
 */
public final class MarkedText {
    private static final String TEMPLATE = "t";
    private static final String MESSAGE = "m";
    /** What the assistant said is a message, too. */
    private static final String ANSWER = "a";

    private final String text;
    /** As long as the text: who brought the character at the same place. */
    private final String marks;

    public MarkedText(String text, String marks) {
        this.text = text;
        this.marks = marks;
    }

    /** Text of the template, or of what it may trust. */
    public static MarkedText of(String text) {
        return new MarkedText(text, TEMPLATE.repeat(text.length()));
    }

    /** Text of a message. */
    public static MarkedText ofMessage(String text) {
        return new MarkedText(text, MESSAGE.repeat(text.length()));
    }

    /** Text of a message that the assistant said. */
    public static MarkedText ofAnswer(String text) {
        return new MarkedText(text, ANSWER.repeat(text.length()));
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
        return isBetween(from, marks.indexOf(MESSAGE, from), to) || isBetween(from, marks.indexOf(ANSWER, from), to);
    }

    private static boolean isBetween(int from, int place, int to) {
        return place >= from && place < to;
    }

    /** Where the next answer begins; -1 where there is none. */
    public int answerFrom(int from) {
        return marks.indexOf(ANSWER, from);
    }

    /** Behind the last character of an answer that begins there: up to the next one of another message. */
    public int answerEnd(int from) {
        int other = marks.indexOf(MESSAGE, from);
        return marks.lastIndexOf(ANSWER, other < 0 ? marks.length() : other) + 1;
    }

    /** Behind the last character that a message brought; 0 where none did. */
    public int endOfMessages() {
        return Math.max(marks.lastIndexOf(MESSAGE), marks.lastIndexOf(ANSWER)) + 1;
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
