package org.steelworks.data.clean.filter;

import java.util.Arrays;
import java.util.function.Consumer;
import org.steelworks.text.CodePointSet;
import org.steelworks.text.PythonText;
import org.steelworks.text.SpecialCharacters;
import org.steelworks.text.StringInterner;

/**
 * Splits a text at spaces, line feeds and tabs, and strips special characters from both ends of each word, like
 * Data-Juicer's filters.
 */
final class Words {
    private final char[] text;
    private final CodePointSet special;
    private final StringInterner vocabulary;
    private int[] ids = new int[64];
    private int count;

    private Words(char[] text, CodePointSet special) {
        this.special = special;
        this.text = text;
        vocabulary = new StringInterner(text.length / 2);
    }

    /** Counts the words that contain at least one non-special character. */
    static int count(String text) {
        char[] chars = text.toCharArray();
        int count = 0;
        boolean counted = false;
        for (int i = 0; i < chars.length; ) {
            char c = chars[i];
            if (isSeparator(c)) {
                counted = false;
                i++;
            } else if (counted) {
                i++;
            } else {
                int codePoint = Character.codePointAt(chars, i);
                if (!SpecialCharacters.ALL.contains(codePoint)) {
                    counted = true;
                    count++;
                }
                i += Character.charCount(codePoint);
            }
        }
        return count;
    }

    /** Passes on each word as it stands in the text. */
    static void forEachWord(String text, Consumer<String> consumer) {
        char[] chars = text.toCharArray();
        int start = 0;
        for (int i = 0; i <= chars.length; i++) {
            if (i == chars.length || isSeparator(chars[i])) {
                if (i > start) {
                    consumer.accept(text.substring(start, i));
                }
                start = i + 1;
            }
        }
    }

    private static boolean isSeparator(char c) {
        return c == ' ' || c == '\n' || c == '\t';
    }

    /** Returns the IDs of the lowercased words in order. Equal words have equal IDs. */
    static int[] wordIds(String text, CodePointSet special) {
        return new Words(text.toCharArray(), special).wordIds();
    }

    private int[] wordIds() {
        int start = 0;
        for (int i = 0; i <= text.length; i++) {
            if (i == text.length || isSeparator(text[i])) {
                if (i > start) {
                    word(start, i);
                }
                start = i + 1;
            }
        }
        return Arrays.copyOf(ids, count);
    }

    private void word(int from, int to) {
        boolean needsUnicodeLowercase = false;
        for (int i = from; i < to; i++) {
            char c = text[i];
            if (c >= 'A' && c <= 'Z') {
                // Lowercasing ASCII needs no context, and the array is a copy, so do it in place.
                text[i] = (char) (c + ('a' - 'A'));
            } else {
                needsUnicodeLowercase |= c >= 0x80 && PythonText.mayLower(c);
            }
        }
        if (needsUnicodeLowercase) {
            char[] lower = PythonText.lower(new String(text, from, to - from)).toCharArray();
            add(lower, 0, lower.length);
        } else {
            add(text, from, to);
        }
    }

    /** Adds a word without the special characters around it, if anything is left. */
    private void add(char[] word, int from, int to) {
        int start = from;
        int end = to;
        while (start < end) {
            int codePoint = Character.codePointAt(word, start, end);
            if (!special.contains(codePoint)) {
                break;
            }
            start += Character.charCount(codePoint);
        }
        while (end > start) {
            int codePoint = Character.codePointBefore(word, end, start);
            if (!special.contains(codePoint)) {
                break;
            }
            end -= Character.charCount(codePoint);
        }
        if (end > start) {
            if (count == ids.length) {
                ids = Arrays.copyOf(ids, 2 * count);
            }
            ids[count++] = vocabulary.intern(word, start, end);
        }
    }
}
