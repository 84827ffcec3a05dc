package org.steelworks.eval.score;

import java.util.List;

/**
 * How likely a model finds a text behind a prompt.
 *
 * @param logProb natural logarithm of its probability among all texts of as many tokens
 * @param greedy whether each of its tokens is the most likely one there
 * @param logit of its last token, as the model gives it
 */
public record Likelihood(double logProb, boolean greedy, float logit) {
    /** Of no token at all. */
    public static final Likelihood CERTAIN = new Likelihood(0, true, 0);

    /**
     * With one more token behind it.
     *
     * @param vocabulary logits of all tokens at that place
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

    /** The same where the logarithm of the sum of the logits' exponentials is known. */
    public Likelihood then(float[] vocabulary, int token, double logSumExp) {
        float logit = vocabulary[token];
        boolean mostLikely = greedy;
        for (int i = 0; mostLikely && i < vocabulary.length; i++) {
            mostLikely = vocabulary[i] <= logit;
        }
        return new Likelihood(logProb + logit - logSumExp, mostLikely, logit);
    }

    /** Index of the most likely, the first of equal ones. */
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
