package org.steelworks.text.bpe;

import com.ibm.icu.lang.UCharacter;
import com.ibm.icu.text.Normalizer2;
import com.ibm.icu.util.VersionInfo;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * NFC normalization that matches Hugging Face tokenizers, which uses Unicode 9. Newer characters are unchanged, and
 * block the composition of their neighbors. Takes O(n log n) time for any order of combining marks.
 */
final class CanonicalComposition {
    private static final VersionInfo UNICODE_9 = VersionInfo.getInstance(9);
    private static final Normalizer2 COMPOSED = Normalizer2.getNFCInstance();
    private static final Normalizer2 DECOMPOSED = Normalizer2.getNFDInstance();

    private static final int STARTER = 0;
    private static final int NONE = -1;

    private static final int POINT_BITS = 21;
    private static final int CLASS_SHIFT = 55;

    /**
     * Each entry packs the combining class, the index and the code point, from high to low bits. Sorting the values
     * therefore sorts marks stably by class.
     */
    private long[] points = new long[64];

    private int count;

    private CanonicalComposition() {}

    /** Whether the text has a character that NFC may compose, decompose or reorder. */
    static boolean mayChange(byte[] text, int from, int to) {
        for (int at = from; at < to; at++) {
            if (CharacterClasses.mayCompose(text[at]) && CharacterClasses.mayChangeUnderNfc(Utf8.codePoint(text, at))) {
                return true;
            }
        }
        return false;
    }

    /** Returns the text in NFC. */
    static byte[] of(byte[] text, int from, int to) {
        if (!mayChange(text, from, to)) {
            return Arrays.copyOfRange(text, from, to);
        }
        CanonicalComposition composition = new CanonicalComposition();
        for (int at = from; at < to; at += Utf8.length(text[at])) {
            composition.add(Utf8.codePoint(text, at));
        }
        composition.sortMarks();
        return composition.compose();
    }

    private static boolean isInUnicode9(int codePoint) {
        return UCharacter.getAge(codePoint).compareTo(UNICODE_9) <= 0;
    }

    private void add(int codePoint) {
        String decomposition = isInUnicode9(codePoint) ? DECOMPOSED.getDecomposition(codePoint) : null;
        if (decomposition == null) {
            append(codePoint);
        } else {
            decomposition.codePoints().forEach(this::append);
        }
    }

    private void append(int codePoint) {
        if (count == points.length) {
            points = Arrays.copyOf(points, 2 * count);
        }
        long combining = isInUnicode9(codePoint) ? COMPOSED.getCombiningClass(codePoint) : STARTER;
        points[count] = combining << CLASS_SHIFT | (long) count << POINT_BITS | codePoint;
        count++;
    }

    private static int combiningClass(long point) {
        return (int) (point >>> CLASS_SHIFT);
    }

    private static int codePoint(long point) {
        return (int) point & (1 << POINT_BITS) - 1;
    }

    /** Sorts each run of marks by class. */
    private void sortMarks() {
        int start = 0;
        for (int end = 0; end <= count; end++) {
            if (end == count || combiningClass(points[end]) == STARTER) {
                Arrays.sort(points, start, end);
                start = end + 1;
            }
        }
    }

    private byte[] compose() {
        StringBuilder composed = new StringBuilder(count);
        StringBuilder marks = new StringBuilder();
        int starter = NONE;
        int lastClass = NONE;
        for (int i = 0; i < count; i++) {
            int next = codePoint(points[i]);
            int nextClass = combiningClass(points[i]);
            // An intervening mark blocks composition unless its combining class is lower.
            int composite = starter != NONE && lastClass < nextClass ? pair(starter, next) : NONE;
            if (composite >= 0) {
                starter = composite;
            } else if (nextClass == STARTER) {
                append(composed, starter, marks);
                starter = next;
                lastClass = NONE;
            } else if (starter == NONE) {
                composed.appendCodePoint(next);
            } else {
                marks.appendCodePoint(next);
                lastClass = nextClass;
            }
        }
        append(composed, starter, marks);
        return composed.toString().getBytes(StandardCharsets.UTF_8);
    }

    private static int pair(int first, int second) {
        return isInUnicode9(first) && isInUnicode9(second) ? COMPOSED.composePair(first, second) : NONE;
    }

    private static void append(StringBuilder composed, int starter, StringBuilder marks) {
        if (starter != NONE) {
            composed.appendCodePoint(starter);
        }
        composed.append(marks);
        marks.setLength(0);
    }
}
