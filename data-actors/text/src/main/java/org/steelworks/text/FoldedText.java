package org.steelworks.text;

import com.ibm.icu.text.Normalizer2;
import java.util.Arrays;

/**
 * Reduces a text to its letters, digits and vowel signs, so that two texts compare equal if they differ only in case,
 * spacing, punctuation, symbols, character width, normalization form or the accents of European alphabets.
 */
public final class FoldedText {
    /** Arabic and Hebrew vowel marks are optional, like the accents. Variation selectors only choose a glyph. */
    private static final CodePointSet KEPT = CodePointSet.matching("[[[:L:][:N:][:M:]]&[:age=13.0:]"
            + "-[\\u02B9-\\u036F\\u0591-\\u05C7\\u0640\\u064B-\\u065F\\u20D0-\\u20FF\\uFE00-\\uFE0F]]");

    private static final Normalizer2 CASE_FOLD = Normalizer2.getNFKCCasefoldInstance();
    private static final Normalizer2 DECOMPOSE = Normalizer2.getNFDInstance();

    private static final char DROPPED = 1;
    private static final char SEVERAL = 2;

    /**
     * What each character becomes, or 0 if not known yet. Entries are computed when first needed, because a corpus uses few of them. Threads
     * may compute an entry twice, with the same result.
     */
    private static final char[] SINGLE = new char[0x10000];

    private static final String[] EXPANSIONS = new String[0x10000];

    private FoldedText() {}

    public static char[] of(String text) {
        char[] chars = text.toCharArray();
        char[] out = new char[chars.length];
        int length = 0;
        for (int i = 0; i < chars.length; i++) {
            char folded = SINGLE[chars[i]];
            if (folded > SEVERAL) {
                out[length++] = folded;
            } else if (folded != DROPPED) {
                int codePoint = Character.codePointAt(chars, i);
                i += Character.charCount(codePoint) - 1;
                String expansion = expansion(codePoint);
                int needed = length + expansion.length() + chars.length - i - 1;
                if (needed > out.length) {
                    out = Arrays.copyOf(out, needed + needed / 2);
                }
                expansion.getChars(0, expansion.length(), out, length);
                length += expansion.length();
            }
        }
        return Arrays.copyOf(out, length);
    }

    private static String expansion(int codePoint) {
        if (codePoint > Character.MAX_VALUE || Character.isSurrogate((char) codePoint)) {
            return fold(codePoint);
        }
        String expansion = EXPANSIONS[codePoint];
        if (expansion == null) {
            expansion = fold(codePoint);
            EXPANSIONS[codePoint] = expansion;
            SINGLE[codePoint] = expansion.isEmpty() ? DROPPED : expansion.length() == 1 ? expansion.charAt(0) : SEVERAL;
        }
        return expansion;
    }

    private static String fold(int codePoint) {
        if (!KEPT.contains(codePoint)) {
            return "";
        }
        StringBuilder kept = new StringBuilder();
        // The capital of the dotless i is I, which folds to i.
        DECOMPOSE
                .normalize(CASE_FOLD.normalize(Character.toString(codePoint == 0x131 ? 'i' : codePoint)))
                .codePoints()
                .filter(KEPT::contains)
                .forEach(kept::appendCodePoint);
        return kept.toString();
    }
}
