package org.steelworks.data.clean.filter;

import java.util.Arrays;
import org.steelworks.data.clean.StatisticRange;

/**
 * Filters texts by their character n-gram repetition ratio ({@code char_rep_ratio}). The ratio is the total count of
 * the k most frequent n-grams divided by the number of all n-grams. Here k = min(floor(sqrt(D)), R), where D is the
 * number of distinct n-grams and R the number that occur more than once. The ratio is 0 for a text shorter than n.
 */
public final class CharacterRepetitionFilter extends RangeFilter {
    public static final String NAME = "character_repetition_filter";

    private final int repLen;

    /**
     * @param repLen length n of an n-gram in code points, at least 1
     * @param minRatio inclusive
     * @param maxRatio inclusive
     */
    public CharacterRepetitionFilter(int repLen, double minRatio, double maxRatio) {
        super(NAME, new StatisticRange("char_rep_ratio", "min_ratio", minRatio, "max_ratio", maxRatio));
        if (repLen < 1) {
            throw new IllegalArgumentException(
                    "rep_len " + repLen + " is below 1: an n-gram has at least one character");
        }
        this.repLen = repLen;
    }

    @Override
    public double measure(String text) {
        int[] codePoints = codePoints(text);
        int ngramCount = codePoints.length - repLen + 1;
        return ngramCount < 1 ? 0.0 : ratio(codePoints, ngramCount);
    }

    private static int[] codePoints(String text) {
        char[] chars = text.toCharArray();
        int[] codePoints = new int[chars.length];
        int count = 0;
        for (int i = 0; i < chars.length; i++) {
            int codePoint = chars[i];
            if (Character.isHighSurrogate(chars[i])) {
                codePoint = Character.codePointAt(chars, i);
                i += Character.charCount(codePoint) - 1;
            }
            codePoints[count++] = codePoint;
        }
        return count == codePoints.length ? codePoints : Arrays.copyOf(codePoints, count);
    }

    private double ratio(int[] codePoints, int ngramCount) {
        int[] frequencies = NGrams.frequencies(codePoints, repLen);
        int distinct = 0;
        int repeated = 0;
        for (int frequency : frequencies) {
            if (frequency > 0) {
                distinct++;
            }
            if (frequency > 1) {
                frequencies[repeated++] = frequency;
            }
        }
        Arrays.sort(frequencies, 0, repeated);
        int topK = Math.min((int) Math.sqrt(distinct), repeated);
        long sum = 0;
        for (int i = 1; i <= topK; i++) {
            sum += frequencies[repeated - i];
        }
        return (double) sum / ngramCount;
    }
}
