package org.steelworks.eval.score;

import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** The corpus-level character n-gram F-score with sacreBLEU's defaults: orders 1 to 6, beta 2, and no white space. */
public final class ChrF {
    private static final int ORDERS = 6;
    private static final int BETA_SQUARED = 4;

    /** The characters at which Python's {@code str.split} splits. */
    private static final Pattern WHITE_SPACE = Pattern.compile("[\\p{IsWhite_Space}\\x1c-\\x1f]");

    private final long[] answerGrams = new long[ORDERS];
    private final long[] referenceGrams = new long[ORDERS];
    private final long[] matches = new long[ORDERS];

    /** Counts the reference that suits the answer best, or the first of several such. */
    public void add(String answer, List<String> references) {
        add(answer, Collections.max(references, Comparator.comparingDouble(reference -> {
            ChrF single = new ChrF();
            single.add(answer, reference);
            return single.score();
        })));
    }

    public void add(String answer, String reference) {
        int[] answerCharacters = characters(answer);
        int[] referenceCharacters = characters(reference);
        for (int n = 1; n <= Math.min(ORDERS, referenceCharacters.length); n++) {
            Map<String, Integer> unmatched = new HashMap<>();
            for (int i = 0; i + n <= referenceCharacters.length; i++) {
                unmatched.merge(new String(referenceCharacters, i, n), 1, Integer::sum);
                referenceGrams[n - 1]++;
            }
            for (int i = 0; i + n <= answerCharacters.length; i++) {
                matches[n - 1] += unmatched.merge(new String(answerCharacters, i, n), -1, Integer::sum) >= 0 ? 1 : 0;
                answerGrams[n - 1]++;
            }
        }
    }

    private static int[] characters(String text) {
        return WHITE_SPACE.matcher(text).replaceAll("").codePoints().toArray();
    }

    /** The score of all answers so far, from 0 to 100. */
    public double score() {
        double precision = meanMatchRate(answerGrams);
        double recall = meanMatchRate(referenceGrams);
        return precision == 0 ? 0 : 100 * (1 + BETA_SQUARED) * precision * recall / (BETA_SQUARED * precision + recall);
    }

    private double meanMatchRate(long[] totals) {
        return IntStream.range(0, ORDERS)
                .filter(order -> answerGrams[order] > 0)
                .mapToDouble(order -> (double) matches[order] / totals[order])
                .average()
                .orElse(0);
    }
}
