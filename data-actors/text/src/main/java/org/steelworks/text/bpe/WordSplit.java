package org.steelworks.text.bpe;

import static org.steelworks.text.bpe.CharacterClasses.LETTER;
import static org.steelworks.text.bpe.CharacterClasses.NUMBER;
import static org.steelworks.text.bpe.CharacterClasses.OTHER;
import static org.steelworks.text.bpe.CharacterClasses.SPACE;

/**
 * Direct implementations of the pre-tokenizer regexes that split text into words. Each covers the whole input and runs
 * in linear time.
 */
public enum WordSplit {
    /** The GPT-2 pattern, which the ByteLevel pre-tokenizer also uses. */
    GPT2("'s|'t|'re|'ve|'m|'ll|'d| ?\\p{L}+| ?\\p{N}+| ?[^\\s\\p{L}\\p{N}]+|\\s+(?!\\S)|\\s+", Integer.MAX_VALUE),
    /** The Qwen2 pattern. */
    QWEN2(pattern("\\p{N}"), 1),
    /** The Llama 3 pattern. It equals Qwen2's, but allows up to three digits per word. */
    LLAMA3(pattern("\\p{N}{1,3}"), 3);

    private static final byte LONG_S_FIRST = (byte) 0xC5;
    private static final byte LONG_S_SECOND = (byte) 0xBF;

    private final String pattern;
    private final int maxDigits;

    WordSplit(String pattern, int maxDigits) {
        this.pattern = pattern;
        this.maxDigits = maxDigits;
    }

    private static String pattern(String numbers) {
        return "(?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\\r\\n\\p{L}\\p{N}]?\\p{L}+|" + numbers
                + "| ?[^\\s\\p{L}\\p{N}]+[\\r\\n]*|\\s*[\\r\\n]+|\\s+(?!\\S)|\\s+";
    }

    /** The regular expression as written in {@code tokenizer.json}. */
    public String pattern() {
        return pattern;
    }

    /**
     * Returns the end of the word that starts at {@code from}.
     *
     * @param text valid UTF-8
     * @param to the end of the input, greater than {@code from}
     */
    int end(byte[] text, int from, int to) {
        return this == GPT2 ? gptEnd(text, from, to) : qwenEnd(text, from, to);
    }

    private static int gptEnd(byte[] text, int from, int to) {
        if (text[from] == '\'') {
            int end = contractionEnd(text, from, to, false);
            if (end > 0) {
                return end;
            }
        }
        int charClass = CharacterClasses.at(text, from);
        if (charClass != SPACE) {
            return endOfRun(charClass, text, from, to);
        }
        if (text[from] == ' ' && from + 1 < to) {
            charClass = CharacterClasses.at(text, from + 1);
            if (charClass != SPACE) {
                return endOfRun(charClass, text, from + 1, to);
            }
        }
        return whitespaceEnd(text, from, to, false);
    }

    private int qwenEnd(byte[] text, int from, int to) {
        byte first = text[from];
        if (first == '\'') {
            int end = contractionEnd(text, from, to, true);
            if (end > 0) {
                return end;
            }
        }
        int charClass = CharacterClasses.at(text, from);
        if (charClass == LETTER) {
            return endOfRun(LETTER, text, from, to);
        }
        if (charClass == NUMBER) {
            return numbers(text, from, to);
        }
        int next = from + Utf8.length(first);
        int nextCharClass = next < to ? CharacterClasses.at(text, next) : SPACE;
        if (nextCharClass == LETTER && !isLineEnd(first)) {
            return endOfRun(LETTER, text, next, to);
        }
        if (charClass == OTHER) {
            return skipLineBreaks(text, endOfRun(OTHER, text, from, to), to);
        }
        if (nextCharClass == OTHER && first == ' ') {
            return skipLineBreaks(text, endOfRun(OTHER, text, next, to), to);
        }
        return whitespaceEnd(text, from, to, true);
    }

    /**
     * Returns the end of a contraction such as {@code 's}, or -1. When ignoring case, the long s (U+017F) also matches
     * s.
     */
    private static int contractionEnd(byte[] text, int from, int to, boolean ignoreCase) {
        if (from + 1 == to) {
            return -1;
        }
        byte second = lower(text[from + 1], ignoreCase);
        if (second == 's' || second == 't' || second == 'm' || second == 'd') {
            return from + 2;
        }
        if (from + 2 == to) {
            return -1;
        }
        byte third = lower(text[from + 2], ignoreCase);
        boolean pair = (third == 'e' && (second == 'r' || second == 'v')) || (third == 'l' && second == 'l');
        boolean longS = ignoreCase && text[from + 1] == LONG_S_FIRST && text[from + 2] == LONG_S_SECOND;
        return pair || longS ? from + 3 : -1;
    }

    private static byte lower(byte letter, boolean ignoreCase) {
        return ignoreCase && letter >= 'A' && letter <= 'Z' ? (byte) (letter + 32) : letter;
    }

    private static int endOfRun(int charClass, byte[] text, int from, int to) {
        int end = from;
        while (end < to && CharacterClasses.at(text, end) == charClass) {
            end += Utf8.length(text[end]);
        }
        return end;
    }

    private int numbers(byte[] text, int from, int to) {
        int end = from;
        for (int i = 0; i < maxDigits && end < to && CharacterClasses.at(text, end) == NUMBER; i++) {
            end += Utf8.length(text[end]);
        }
        return end;
    }

    private static int skipLineBreaks(byte[] text, int from, int to) {
        int end = from;
        while (end < to && isLineEnd(text[end])) {
            end++;
        }
        return end;
    }

    private static boolean isLineEnd(byte first) {
        return first == '\n' || first == '\r';
    }

    /**
     * Matches a whitespace run. If {@code splitAtLineEnd} is set, the match ends after the run's last line break, if
     * any. Otherwise the last character is left for the next word, unless the run ends the text or has only one
     * character.
     */
    private static int whitespaceEnd(byte[] text, int from, int to, boolean splitAtLineEnd) {
        int end = from;
        int last = from;
        int afterLineEnd = -1;
        while (end < to && CharacterClasses.at(text, end) == SPACE) {
            last = end;
            end += Utf8.length(text[end]);
            if (isLineEnd(text[last])) {
                afterLineEnd = end;
            }
        }
        if (splitAtLineEnd && afterLineEnd > 0) {
            return afterLineEnd;
        }
        return end == to || last == from ? end : last;
    }
}
