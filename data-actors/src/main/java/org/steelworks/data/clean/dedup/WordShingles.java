package org.steelworks.data.clean.dedup;

import java.util.Arrays;
import org.steelworks.text.PythonCharacters;
import org.steelworks.text.PythonText;

/**
 * Hashes the shingles (token n-grams) of a text in any script. A token is a word, an arithmetic operator, or one
 * character of a script that is written without spaces. Case, whitespace and other punctuation are ignored.
 *
 * <p>Each token has a weight, and a shingle is the shortest run of tokens that reaches a target weight. A shingle
 * therefore carries about the same information in a table of digits as in English or Chinese.
 */
final class WordShingles {
    /**
     * The default target weight of a shingle: three long words, four Chinese characters, six Thai letters or twelve
     * single digits.
     */
    static final int SHINGLE_WEIGHT = 12;

    /** A word's weight is its length, capped at this value. */
    private static final int MAX_WORD_WEIGHT = 4;

    /** With a vocabulary this small, three-word shingles cannot distinguish long texts. */
    private static final int LOW_DIVERSITY_VOCAB_SIZE = 24;

    private static final int IDEOGRAPH = 3;
    private static final int UNSPACED_LETTER = 2;
    private static final int OPERATOR = 1;
    private static final int IGNORED = 0;
    private static final int IN_WORD = -1;
    private static final byte[] CHAR_CLASSES = kinds();

    /** Odd, about 2^64 divided by the golden ratio. */
    static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    private long[] tokenHashes = new long[128];
    private byte[] weights = new byte[128];
    private int tokenCount;

    WordShingles(String text) {
        char[] chars = PythonText.lower(text).toCharArray();
        for (int i = 0; i < chars.length; ) {
            int start = i;
            int kind = CHAR_CLASSES[chars[i]];
            long hash = chars[i++];
            if (kind == IN_WORD) {
                while (i < chars.length && CHAR_CLASSES[chars[i]] == IN_WORD) {
                    hash = hash * MULTIPLIER + chars[i++];
                }
                add(hash, Math.min(MAX_WORD_WEIGHT, i - start));
            } else if (kind > OPERATOR || (kind == OPERATOR && (start == 0 || chars[start - 1] != hash))) {
                add(hash, kind);
            }
        }
        if (tokenCount == 0) {
            long hash = 0;
            for (char c : chars) {
                hash = hash * MULTIPLIER + c;
            }
            add(hash, OPERATOR);
        }
    }

    private static byte[] kinds() {
        byte[] kinds = new byte[0x10000];
        Arrays.fill(kinds, 0x80, kinds.length, (byte) IN_WORD);
        // Thai, Lao, Tibetan and Burmese; Khmer; UTF-16 surrogates
        Arrays.fill(kinds, 0x0E00, 0x10A0, (byte) UNSPACED_LETTER);
        Arrays.fill(kinds, 0x1780, 0x1800, (byte) UNSPACED_LETTER);
        Arrays.fill(kinds, 0xD800, 0xE000, (byte) UNSPACED_LETTER);
        // Chinese, Japanese and Yi
        Arrays.fill(kinds, 0x2E80, 0xA4D0, (byte) IDEOGRAPH);
        Arrays.fill(kinds, 0xF900, 0xFB00, (byte) IDEOGRAPH);
        for (int c = 0; c < kinds.length; c++) {
            if (c < 0x80) {
                boolean operator = "+-*/=<>^".indexOf(c) >= 0;
                kinds[c] = (byte) (Character.isLetterOrDigit(c) ? IN_WORD : operator ? OPERATOR : IGNORED);
            } else if (PythonCharacters.PUNCTUATION.contains(c) || PythonCharacters.isSpace(c)) {
                kinds[c] = IGNORED;
            }
        }
        return kinds;
    }

    private void add(long hash, int weight) {
        if (tokenCount == tokenHashes.length) {
            tokenHashes = Arrays.copyOf(tokenHashes, 2 * tokenCount);
            weights = Arrays.copyOf(weights, 2 * tokenCount);
        }
        tokenHashes[tokenCount] = mix(hash);
        weights[tokenCount++] = (byte) weight;
    }

    /**
     * Whether the text has low token diversity: two random tokens are equal with an estimated probability of at least 1
     * / {@link #LOW_DIVERSITY_VOCAB_SIZE}.
     */
    boolean hasLowTokenDiversity() {
        long[] counts = new long[1 << Byte.SIZE];
        for (int i = 0; i < tokenCount; i++) {
            counts[(int) tokenHashes[i] & 0xFF]++;
        }
        double equalPairs = 0;
        for (long frequency : counts) {
            equalPairs += (double) frequency * frequency;
        }
        return equalPairs * LOW_DIVERSITY_VOCAB_SIZE >= (double) tokenCount * tokenCount;
    }

    /**
     * Returns the shingle hashes in order, including repeats. A text whose total weight is below {@code weight} gives
     * one shingle.
     */
    long[] hashes(int weight) {
        long[] hashes = new long[tokenCount];
        int shingles = 0;
        for (int first = 0; first < tokenCount; first++) {
            long hash = 0;
            int sum = 0;
            for (int i = first; i < tokenCount && sum < weight; i++) {
                hash = hash * MULTIPLIER + tokenHashes[i];
                sum += weights[i];
            }
            if (sum < weight && first > 0) {
                break;
            }
            hashes[shingles++] = mix(hash);
        }
        return Arrays.copyOf(hashes, shingles);
    }

    /** The finalizer of SplitMix64 (Steele, Lea and Flood 2014), a bijection. */
    static long mix(long value) {
        long z = (value ^ value >>> 30) * 0xBF58476D1CE4E5B9L;
        z = (z ^ z >>> 27) * 0x94D049BB133111EBL;
        return z ^ z >>> 31;
    }
}
