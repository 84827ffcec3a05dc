package org.steelworks.gpu.generate;

/**
 * How the next token is chosen.
 *
 * @param temperature divides the logits; 0 takes the most likely token
 * @param topK keeps this many of the largest logits, and those equal to the last of them; 0 keeps all
 * @param topP keeps the most likely tokens whose probabilities reach this sum; 1 keeps all
 * @param minP keeps the tokens that are at least this share as likely as the most likely one; 0 keeps all
 * @param repetitionPenalty divides positive logits of tokens that already occurred and multiplies the others; 1 does
 *     nothing
 * @param seed of the draws: draw i of a sequence depends on the seed and i alone
 * @param adjustments of the logits of single tokens
 */
public record Sampling(
        double temperature,
        int topK,
        double topP,
        double minP,
        double repetitionPenalty,
        long seed,
        Adjustments adjustments) {
    /** The most likely token, always. */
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
            double temperature, int topK, double topP, double repetitionPenalty, long seed, Adjustments adjustments) {
        this(temperature, topK, topP, 0, repetitionPenalty, seed, adjustments);
    }

    /** Without min-p and adjustments. */
    public Sampling(double temperature, int topK, double topP, double repetitionPenalty, long seed) {
        this(temperature, topK, topP, repetitionPenalty, seed, Adjustments.NONE);
    }

    /** The same settings with another seed. */
    public Sampling withSeed(long other) {
        return new Sampling(temperature, topK, topP, minP, repetitionPenalty, other, adjustments);
    }

    /** Whether nothing is drawn. */
    public boolean greedy() {
        return temperature == 0;
    }
}
