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
        String all = text.toString();
        int from = 0;
        int to = all.length();
        while (left && from < to && isStripped(all.codePointAt(from), characters)) {
            from = all.offsetByCodePoints(from, 1);
        }
        while (right && to > from && isStripped(all.codePointBefore(to), characters)) {
            to = all.offsetByCodePoints(to, -1);
        }
        return text.substring(from, to);
    }

    private static boolean isStripped(int c, String characters) {
        return characters == null ? PythonCharacters.isSpace(c) : characters.indexOf(c) >= 0;
    }

    /** Splits at a separator at most {@code maxSplits} times, like {@code str.split}. */
    static List<Object> split(MarkedText text, String separator, int maxSplits) {
        List<Object> pieces = new ArrayList<>();
        String all = text.toString();
        int from = 0;
        for (int at = all.indexOf(separator); at >= 0 && pieces.size() < maxSplits; at = all.indexOf(separator, from)) {
            pieces.add(text.substring(from, at));
            from = at + separator.length();
        }
        pieces.add(text.substring(from, all.length()));
        return pieces;
    }

    /** Splits from the right, like {@code str.rsplit}. */
    static List<Object> splitRight(MarkedText text, String separator, int maxSplits) {
        List<Object> pieces = new ArrayList<>();
        String all = text.toString();
        int to = all.length();
        for (int at = all.lastIndexOf(separator); at >= 0 && pieces.size() < maxSplits; ) {
            pieces.add(0, text.substring(at + separator.length(), to));
            to = at;
            at = to < separator.length() ? -1 : all.lastIndexOf(separator, to - separator.length());
        }
        pieces.add(0, text.substring(0, to));
        return pieces;
    }

    /** Splits at runs of whitespace. */
    static List<Object> words(MarkedText text, int maxSplits) {
        List<Object> words = new ArrayList<>();
        String all = text.toString();
        int from = PythonText.skipSpace(all, 0);
        while (from < all.length() && words.size() < maxSplits) {
            int to = from;
            while (to < all.length() && !PythonCharacters.isSpace(all.charAt(to))) {
                to++;
            }
            words.add(text.substring(from, to));
            from = PythonText.skipSpace(all, to);
        }
        if (from < all.length()) {
            words.add(text.substring(from, all.length()));
        }
        return words;
    }

    static List<MarkedText> lines(MarkedText text, boolean keepEnds) {
        List<MarkedText> lines = new ArrayList<>();
        String all = text.toString();
        int from = 0;
        for (int at = 0; at < all.length(); at++) {
            if (PythonCharacters.isLineEnd(all.charAt(at))) {
                int next = at + (all.startsWith("\r\n", at) ? 2 : 1);
                lines.add(text.substring(from, keepEnds ? next : at));
                from = next;
                at = next - 1;
            }
        }
        if (from < all.length()) {
            lines.add(text.substring(from, all.length()));
        }
        return lines;
    }
}
