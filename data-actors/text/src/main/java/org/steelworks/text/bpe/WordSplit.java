package org.steelworks.text.bpe;

import static org.steelworks.text.bpe.CharacterClasses.LETTER;
import static org.steelworks.text.bpe.CharacterClasses.LOWER;
import static org.steelworks.text.bpe.CharacterClasses.MARK;
import static org.steelworks.text.bpe.CharacterClasses.NUMBER;
import static org.steelworks.text.bpe.CharacterClasses.OTHER;
import static org.steelworks.text.bpe.CharacterClasses.SPACE;
import static org.steelworks.text.bpe.CharacterClasses.UNCASED;
import static org.steelworks.text.bpe.CharacterClasses.UPPER;

import java.util.List;

/**
 * Direct implementations of the pre-tokenizers that split text into words. Each covers the whole input and runs in
 * linear time.
 */
public enum WordSplit {
    /** The GPT-2 pattern, which the ByteLevel pre-tokenizer also uses. */
    GPT2(Integer.MAX_VALUE, SplitPatterns.GPT2),
    /** The split of SmolLM2. It isolates each digit, and applies GPT-2's pattern to the text between digits. */
    SMOLLM(1, SplitPatterns.DIGIT, SplitPatterns.GPT2),
    /** The Qwen2 pattern. */
    QWEN2(1, SplitPatterns.QWEN2),
    /** The Qwen3.5 pattern. It equals Qwen2's, but treats combining marks as letters. */
    QWEN35(1, SplitPatterns.QWEN35),
    /** The Llama 3 pattern. It equals Qwen2's, but allows up to three digits per word. */
    LLAMA3(3, SplitPatterns.LLAMA3),
    /** The LFM2 pattern, which is another spelling of Llama 3's with the same matches. */
    LFM2(3, SplitPatterns.LFM2),
    /** The pattern of Mistral's Tekken, in which a capital after a small letter starts a new word. */
    TEKKEN(1, SplitPatterns.TEKKEN),
    /** The pattern of GPT-4o and Phi-4-mini. Unlike in Tekken's, a word includes its contraction or three digits. */
    GPT4O(3, SplitPatterns.GPT4O),
    /** The whole text is one word, as in SentencePiece. */
    NONE(0);

    private static final byte LONG_S_FIRST = (byte) 0xC5;
    private static final byte LONG_S_SECOND = (byte) 0xBF;

    private final int maxDigits;

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
    private final List<String> patterns;

    WordSplit(int maxDigits, String... patterns) {
        this.maxDigits = maxDigits;
        this.patterns = List.of(patterns);
    }

    /** The regular expressions that are applied in turn, as written in {@code tokenizer.json}. */
    public List<String> patterns() {
        return patterns;
    }

    /**
     * Returns the end of the word that starts at {@code from}.
     *
     * @param text valid UTF-8
     * @param to the end of the input, greater than {@code from}
     */
    int end(byte[] text, int from, int to) {
        if (this == NONE) {
            return to;
        }
        return followsGpt2()
                ? gptEnd(text, from, to)
                : splitsAtCapitals() ? casedEnd(text, from, to) : qwenEnd(text, from, to);
    }

    private boolean followsGpt2() {
        return this == GPT2 || this == SMOLLM;
    }

    private boolean splitsAtCapitals() {
        return this == TEKKEN || this == GPT4O;
    }

    /**
     * Whether a word ends between these two ASCII characters in every text, and the text before that point has the same
     * words if it ends there.
     */
    boolean alwaysSplitsBetween(byte first, byte second) {
        int left = CharacterClasses.of(first);
        int right = CharacterClasses.of(second);
        if ((left & LETTER) != 0) {
            return (right & LETTER) == 0 && !(this == GPT4O && second == '\'');
        }
        if (left == NUMBER) {
            return right != NUMBER || maxDigits == 1;
        }
        if (followsGpt2()) {
            return left == OTHER && right != OTHER && !(first == '\'' && (right & LETTER) != 0);
        }
        if (left == OTHER) {
            return right == NUMBER || (right == SPACE && !isLineEnd(second));
        }
        return isLineEnd(first) && right != SPACE && !(splitsAtCapitals() && second == '/');
    }

    /**
     * Like {@link #alwaysSplitsBetween}, for the point before an ASCII character and the first byte of the next one. The
     * last character of a run of whitespace starts a word.
     */
    boolean alwaysSplitsBefore(byte first, byte second) {
        return CharacterClasses.of(first) == SPACE
                && (followsGpt2() || !isLineEnd(first))
                && !CharacterClasses.mayBegin(this == SMOLLM ? SPACE | NUMBER : SPACE, second);
    }

    private int gptEnd(byte[] text, int from, int to) {
        if (text[from] == '\'') {
            int end = contractionEnd(text, from, to, false);
            if (end > 0) {
                return end;
            }
        }
        int start = text[from] == ' ' && from + 1 < to ? from + 1 : from;
        int charClass = CharacterClasses.at(text, start);
        if (charClass == SPACE) {
            return whitespaceEnd(text, from, to);
        }
        if (charClass == NUMBER) {
            return this == SMOLLM && start > from ? start : numbers(text, start, to);
        }
        return endOfRun((charClass & LETTER) != 0 ? LETTER : OTHER | MARK, text, start, to);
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
        if (charClass == NUMBER) {
            return numbers(text, from, to);
        }
        int letters = this == QWEN35 ? LETTER | MARK : LETTER;
        int next = from + Utf8.length(first);
        if (!isLineEnd(first)) {
            int end = endOfRun(letters, text, next, to);
            if (end > next || (charClass & letters) != 0) {
                return end;
            }
        }
        return symbolsOrWhitespaceEnd((OTHER | MARK) & ~letters, text, from, to);
    }

    /** Letters without case and marks count as capitals and as small letters. A mark may also be a word's prefix. */
    private int casedEnd(byte[] text, int from, int to) {
        int charClass = CharacterClasses.at(text, from);
        if (charClass == NUMBER) {
            return numbers(text, from, to);
        }
        int start = (charClass & LETTER) != 0 || isLineEnd(text[from]) ? from : from + Utf8.length(text[from]);
        int afterUncased = charClass == MARK ? start : -1;
        int end = start;
        while (end < to) {
            int next = CharacterClasses.at(text, end);
            if (next == LOWER) {
                return withContraction(text, endOfRun(LOWER | UNCASED | MARK, text, end, to), to);
            }
            if ((next & (UPPER | UNCASED | MARK)) == 0) {
                break;
            }
            end += Utf8.length(text[end]);
            afterUncased = next == UPPER ? afterUncased : end;
        }
        if (afterUncased >= 0 || end > start) {
            return withContraction(text, afterUncased >= 0 ? afterUncased : end, to);
        }
        return symbolsOrWhitespaceEnd(OTHER | MARK, text, from, to);
    }

    private int withContraction(byte[] text, int end, int to) {
        return this == GPT4O && end < to && text[end] == '\''
                ? Math.max(end, contractionEnd(text, end, to, true))
                : end;
    }

    /** Matches an optional space, symbols and the line breaks after them, or else whitespace. */
    private int symbolsOrWhitespaceEnd(int symbols, byte[] text, int from, int to) {
        int start = text[from] == ' ' ? from + 1 : from;
        int end = endOfRun(symbols, text, start, to);
        if (end == start) {
            return whitespaceEnd(text, from, to);
        }
        while (end < to && (isLineEnd(text[end]) || (text[end] == '/' && splitsAtCapitals()))) {
            end++;
        }
        return end;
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

    private static int endOfRun(int classes, byte[] text, int from, int to) {
        int end = from;
        while (end < to && (CharacterClasses.at(text, end) & classes) != 0) {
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

    private static boolean isLineEnd(byte first) {
        return first == '\n' || first == '\r';
    }

    /**
     * Matches a whitespace run. Except in GPT-2's pattern, the match ends after the run's last line break, if any.
     * Otherwise the last character is left for the next word, unless the run ends the text or has only one character.
     */
    private int whitespaceEnd(byte[] text, int from, int to) {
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
        if (afterLineEnd > 0 && !followsGpt2()) {
            return afterLineEnd;
        }
        boolean endsText = end == to || (this == SMOLLM && CharacterClasses.at(text, end) == NUMBER);
        return endsText || last == from ? end : last;
    }
}
