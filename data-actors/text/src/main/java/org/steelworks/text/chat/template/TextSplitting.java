package org.steelworks.text.chat.template;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.text.PythonCharacters;
import org.steelworks.text.PythonText;
import org.steelworks.text.chat.template.value.MarkedText;

/** Python's strip and split methods for {@link MarkedText}. */
final class TextSplitting {
    private TextSplitting() {}

    /** Strips the given characters, or whitespace if {@code characters} is null. */
    static MarkedText strip(MarkedText text, String characters, boolean left, boolean right) {
        String string = text.toString();
        int from = 0;
        int to = string.length();
        while (left && from < to && isStripped(string.codePointAt(from), characters)) {
            from = string.offsetByCodePoints(from, 1);
        }
        while (right && to > from && isStripped(string.codePointBefore(to), characters)) {
            to = string.offsetByCodePoints(to, -1);
        }
        return text.substring(from, to);
    }

    private static boolean isStripped(int c, String characters) {
        return characters == null ? PythonCharacters.isSpace(c) : characters.indexOf(c) >= 0;
    }

    /** Splits at a separator at most {@code maxSplits} times, like {@code str.split}. */
    static List<Object> split(MarkedText text, String separator, int maxSplits) {
        List<Object> pieces = new ArrayList<>();
        String string = text.toString();
        int from = 0;
        for (int offset = string.indexOf(separator);
                offset >= 0 && pieces.size() < maxSplits;
                offset = string.indexOf(separator, from)) {
            pieces.add(text.substring(from, offset));
            from = offset + separator.length();
        }
        pieces.add(text.substring(from, string.length()));
        return pieces;
    }

    /** Splits from the right, like {@code str.rsplit}. */
    static List<Object> splitRight(MarkedText text, String separator, int maxSplits) {
        List<Object> pieces = new ArrayList<>();
        String string = text.toString();
        int to = string.length();
        for (int offset = string.lastIndexOf(separator); offset >= 0 && pieces.size() < maxSplits; ) {
            pieces.add(0, text.substring(offset + separator.length(), to));
            to = offset;
            offset = to < separator.length() ? -1 : string.lastIndexOf(separator, to - separator.length());
        }
        pieces.add(0, text.substring(0, to));
        return pieces;
    }

    /** Splits at runs of whitespace. */
    static List<Object> words(MarkedText text, int maxSplits) {
        List<Object> words = new ArrayList<>();
        String string = text.toString();
        int from = PythonText.skipSpace(string, 0);
        while (from < string.length() && words.size() < maxSplits) {
            int to = from;
            while (to < string.length() && !PythonCharacters.isSpace(string.charAt(to))) {
                to++;
            }
            words.add(text.substring(from, to));
            from = PythonText.skipSpace(string, to);
        }
        if (from < string.length()) {
            words.add(text.substring(from, string.length()));
        }
        return words;
    }

    static List<MarkedText> lines(MarkedText text, boolean keepEnds) {
        List<MarkedText> lines = new ArrayList<>();
        String string = text.toString();
        int from = 0;
        for (int offset = 0; offset < string.length(); offset++) {
            if (PythonCharacters.isLineEnd(string.charAt(offset))) {
                int next = offset + (string.startsWith("\r\n", offset) ? 2 : 1);
                lines.add(text.substring(from, keepEnds ? next : offset));
                from = next;
                offset = next - 1;
            }
        }
        if (from < string.length()) {
            lines.add(text.substring(from, string.length()));
        }
        return lines;
    }
}
