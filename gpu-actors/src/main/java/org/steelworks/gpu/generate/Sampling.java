package org.steelworks.gpu.generate;

/**
 * The settings for sampling the next token.
 *
 * @param temperature divides the logits. 0 selects greedy decoding.
 * @param topK keeps the k largest logits, including ties. 0 keeps all.
 * @param topP keeps the most likely tokens until their cumulative probability reaches this value. 1 keeps all.
 * @param minP keeps tokens with at least this fraction of the highest probability. 0 keeps all.
 * @param repetitionPenalty for tokens that already occurred, divides positive logits and multiplies negative ones. 1
 *     disables it.
 * @param seed the random seed. The i-th random number of a sequence depends only on the seed and i.
 * @param adjustments per-token logit adjustments
 */
public record Sampling(
        double temperature,
        int topK,
        double topP,
        double minP,
        double repetitionPenalty,
        long seed,
        LogitAdjustments adjustments) {
    /** Greedy decoding. */
    public static final Sampling GREEDY = new Sampling(0, 0, 1, 1, 0);

    public Sampling {
        if (!(temperature >= 0) || Double.isInfinite(temperature)) {
            throw new IllegalArgumentException("temperature " + temperature + " must be 0 or more");
        }
        if (topK < 0) {
            throw new IllegalArgumentException("top_k " + topK + " must be 0 (off) or more");
        }
        if (!(topP > 0) || topP > 1) {
            throw new IllegalArgumentException("top_p " + topP + " must be above 0 and at most 1");
        }
        if (!(minP >= 0 && minP <= 1)) {
            throw new IllegalArgumentException("min_p " + minP + " must be from 0 (off) to 1");
        }
        if (!(repetitionPenalty > 0) || Double.isInfinite(repetitionPenalty)) {
            throw new IllegalArgumentException("repetition_penalty " + repetitionPenalty + " must be above 0");
        }
    }

    /** Without min-p. */
    public Sampling(
            double temperature,
            int topK,
            double topP,
            double repetitionPenalty,
            long seed,
            LogitAdjustments adjustments) {
        this(temperature, topK, topP, 0, repetitionPenalty, seed, adjustments);
    }

    /** Without min-p and adjustments. */
    public Sampling(double temperature, int topK, double topP, double repetitionPenalty, long seed) {
        this(temperature, topK, topP, repetitionPenalty, seed, LogitAdjustments.NONE);
    }

    /** The same settings with another seed. */
    public Sampling withSeed(long other) {
        return new Sampling(temperature, topK, topP, minP, repetitionPenalty, other, adjustments);
    }

    public boolean greedy() {
        return temperature == 0;
    }
}
