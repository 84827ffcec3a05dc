package org.steelworks.eval.score;

import java.util.List;

/**
 * The likelihood of a continuation given a prompt.
 *
 * @param logProb the sum of the tokens' natural log-probabilities
 * @param greedy whether every token is the most likely one at its position
 * @param logit the raw logit of the last token
 */
public record Likelihood(double logProb, boolean greedy, float logit) {
    /** The likelihood of an empty continuation. */
    public static final Likelihood EMPTY = new Likelihood(0, true, 0);

    /**
     * Extends the continuation by one token.
     *
     * @param logits the logits at that position
     */
    public Likelihood append(float[] logits, int token) {
        float max = Float.NEGATIVE_INFINITY;
        for (float logit : logits) {
            max = Math.max(max, logit);
        }
        double sum = 0;
        for (float logit : logits) {
            sum += StrictMath.exp((double) logit - max);
        }
        float logit = logits[token];
        return new Likelihood(logProb + logit - (max + StrictMath.log(sum)), greedy && logit == max, logit);
    }

    /** Extends the continuation by one token, using a precomputed log-sum-exp of the logits. */
    public Likelihood append(float[] logits, int token, double logSumExp) {
        float logit = logits[token];
        boolean mostLikely = greedy;
        for (int i = 0; mostLikely && i < logits.length; i++) {
            mostLikely = logits[i] <= logit;
        }
        return new Likelihood(logProb + logit - logSumExp, mostLikely, logit);
    }

    /** Returns the index of the most likely choice. The first one wins a tie. */
    public static int best(List<Likelihood> choices) {
        int best = 0;
        for (int i = 1; i < choices.size(); i++) {
            if (choices.get(i).logProb > choices.get(best).logProb) {
                best = i;
            }
        }
        return best;
    }
}
