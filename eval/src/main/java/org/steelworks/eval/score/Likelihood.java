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
    public static final Likelihood CERTAIN = new Likelihood(0, true, 0);

    /**
     * Extends the continuation by one token.
     *
     * @param vocabulary the logits at that position
     */
    public Likelihood then(float[] vocabulary, int token) {
        float largest = Float.NEGATIVE_INFINITY;
        for (float logit : vocabulary) {
            largest = Math.max(largest, logit);
        }
        double sum = 0;
        for (float logit : vocabulary) {
            sum += StrictMath.exp((double) logit - largest);
        }
        float logit = vocabulary[token];
        return new Likelihood(logProb + logit - (largest + StrictMath.log(sum)), greedy && logit == largest, logit);
    }

    /** Extends the continuation by one token, using a precomputed log-sum-exp of the logits. */
    public Likelihood then(float[] vocabulary, int token, double logSumExp) {
        float logit = vocabulary[token];
        boolean mostLikely = greedy;
        for (int i = 0; mostLikely && i < vocabulary.length; i++) {
            mostLikely = vocabulary[i] <= logit;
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
