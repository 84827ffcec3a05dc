package org.steelworks.gpu.generate;

import java.util.Arrays;

/**
 * The log-probabilities of a token and its most likely alternatives, before penalties, temperature and filters.
 *
 * @param logProb the token's log-probability
 * @param ids the most likely tokens at that position, in descending order
 * @param logProbs the log-probabilities of {@code ids}
 */
public record TopLogProbs(double logProb, int[] ids, double[] logProbs) {
    /** Parses a row that holds the token's log-probability, the top log-probabilities and then their ids. */
    static TopLogProbs of(float... row) {
        int count = row.length / 2;
        int[] ids = new int[count];
        double[] logProbs = new double[count];
        for (int i = 0; i < count; i++) {
            logProbs[i] = row[1 + i];
            ids[i] = (int) row[1 + count + i];
        }
        return new TopLogProbs(row[0], ids, logProbs);
    }

    /** Computes the log-probabilities from the logits at the token's position. */
    static TopLogProbs of(float[] logits, int id, int count) {
        double largest = logits[SamplingRule.argmax(logits)];
        double sum = 0;
        for (float logit : logits) {
            double distance = largest - logit;
            sum += distance > FastExp.MAX_DISTANCE ? 0 : FastExp.expNegative(distance);
        }
        double logSumExp = largest + StrictMath.log(sum);
        int[] ids = mostLikely(logits, Math.min(count, logits.length));
        return new TopLogProbs(
                logits[id] - logSumExp,
                ids,
                Arrays.stream(ids)
                        .mapToDouble(other -> logits[other] - logSumExp)
                        .toArray());
    }

    /** Returns the top ids, preferring the lower id on ties. Uses insertion sort, since {@code count} is small. */
    private static int[] mostLikely(float[] logits, int count) {
        int[] best = new int[count];
        int found = 0;
        for (int id = 0; id < logits.length; id++) {
            if (found == count && (count == 0 || logits[id] <= logits[best[count - 1]])) {
                continue;
            }
            int index = found < count ? found++ : count - 1;
            while (index > 0 && logits[id] > logits[best[index - 1]]) {
                best[index] = best[index - 1];
                index--;
            }
            best[index] = id;
        }
        return best;
    }

    /** Keeps only the first {@code count} alternatives. */
    TopLogProbs limit(int count) {
        return count >= ids.length
                ? this
                : new TopLogProbs(logProb, Arrays.copyOf(ids, count), Arrays.copyOf(logProbs, count));
    }
}
