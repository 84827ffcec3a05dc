package org.steelworks.text;

import com.ibm.icu.lang.UCharacter;
import com.ibm.icu.util.ULocale;

/** Exact ports of the Python {@code str} methods that Data-Juicer's operators and chat templates use. */
public final class PythonText {
    private PythonText() {}

    /** {@code str.lower()}: full case mapping with final sigma, in Unicode 14. */
    public static String lower(String text) {
        boolean ascii = true;
        boolean changes = false;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            ascii &= c < 0x80;
            changes |= mayLower(c);
        }
        if (!changes) {
            return text;
        }
        if (ascii) {
            return lowerAscii(text);
        }
        // Characters newer than Unicode 14 are caseless in the reference, including for the final-sigma rule.
        StringBuilder out = new StringBuilder(text.length());
        int from = 0;
        for (int i = 0; i < text.length(); ) {
            int codePoint = text.codePointAt(i);
            int next = i + Character.charCount(codePoint);
            if (PythonCharacters.AFTER_UNICODE_14.contains(codePoint)) {
                out.append(UCharacter.toLowerCase(ULocale.ROOT, text.substring(from, i)))
                        .append(text, i, next);
                from = next;
            }
            i = next;
        }
        return out.append(UCharacter.toLowerCase(ULocale.ROOT, text.substring(from)))
                .toString();
    }

    /** Whether {@link #lower} may change a text because of this UTF-16 unit. */
    public static boolean mayLower(char c) {
        return Character.isSurrogate(c) || PythonCharacters.LOWERED.contains(c);
    }

    private static String lowerAscii(String text) {
        char[] chars = text.toCharArray();
        for (int i = 0; i < chars.length; i++) {
            if (chars[i] >= 'A' && chars[i] <= 'Z') {
                chars[i] = (char) (chars[i] + 'a' - 'A');
            }
        }
        return new String(chars);
    }

    /** {@code str.strip()}. */
    public static String strip(String text) {
        int start = skipSpace(text, 0);
        return text.substring(start, trimmedEnd(text, start));
    }

    /** The first index at or after {@code from} that is not whitespace. */
    public static int skipSpace(String text, int from) {
        int at = from;
        while (at < text.length() && PythonCharacters.isSpace(text.charAt(at))) {
            at++;
        }
        return at;
    }

    /** {@code str.rstrip()}. */
    public static String stripTrailing(String text) {
        return text.substring(0, trimmedEnd(text, 0));
    }

    private static int trimmedEnd(String text, int start) {
        int end = text.length();
        while (end > start && PythonCharacters.isSpace(text.charAt(end - 1))) {
            end--;
        }
        return end;
    }

    /**
     * Statistics of {@code str.splitlines()}.
     *
     * @param count the number of lines
     * @param longest the length of the longest line in code points, without its terminator
     */
    public record Lines(int count, int longest) {}

    /** Counts the lines of {@code str.splitlines()}: a terminator at the end begins no line. */
    public static Lines lines(String text) {
        char[] chars = text.toCharArray();
        int count = 0;
        int longest = 0;
        int start = 0;
        int lowSurrogates = 0;
        for (int i = 0; i < chars.length; i++) {
            char c = chars[i];
            if (c > 0x1E && c < 0x85) {
                continue;
            }
            if (PythonCharacters.isLineEnd(c)) {
                count++;
                longest = Math.max(longest, i - start - lowSurrogates);
                i += c == '\r' && i + 1 < chars.length && chars[i + 1] == '\n' ? 1 : 0;
                start = i + 1;
                lowSurrogates = 0;
            } else if (c >= Character.MIN_LOW_SURROGATE && endsSurrogatePair(chars, start, i)) {
                lowSurrogates++;
            }
        }
        if (start < chars.length) {
            count++;
            longest = Math.max(longest, chars.length - start - lowSurrogates);
        }
        return new Lines(count, longest);
    }

    private static boolean endsSurrogatePair(char[] chars, int start, int at) {
        return at > start && Character.isSurrogatePair(chars[at - 1], chars[at]);
    }

    /** {@code word.strip(characters)}. */
    public static String strip(String word, CodePointSet characters) {
        int start = 0;
        int end = word.length();
        while (start < end && characters.contains(word.codePointAt(start))) {
            start += Character.charCount(word.codePointAt(start));
        }
        while (end > start && characters.contains(word.codePointBefore(end))) {
            end -= Character.charCount(word.codePointBefore(end));
        }
        return word.substring(start, end);
    }
}
