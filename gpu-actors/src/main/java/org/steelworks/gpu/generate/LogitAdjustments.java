package org.steelworks.gpu.generate;

import java.util.Map;

/**
 * Per-token logit adjustments applied before sampling.
 *
 * @param frequencyPenalty subtracted from a token's logit for each time it was generated. The prompt does not count.
 * @param presencePenalty subtracted once if the token was generated at all
 * @param bias the values added to the logits, by token id
 */
public record LogitAdjustments(double frequencyPenalty, double presencePenalty, Map<Integer, Double> bias) {
    /** No adjustments. */
    public static final LogitAdjustments NONE = new LogitAdjustments(0, 0, Map.of());

    public LogitAdjustments {
        if (!Double.isFinite(frequencyPenalty) || !Double.isFinite(presencePenalty)) {
            throw new IllegalArgumentException("frequency_penalty and presence_penalty must be numbers, not "
                    + frequencyPenalty + " and " + presencePenalty);
        }
        bias = Map.copyOf(bias);
    }

    /**
     * Adjusts the logits in place.
     *
     * @param generated the tokens generated so far
     */
    void apply(float[] logits, int[] generated) {
        bias.forEach((id, value) -> logits[id] = (float) (logits[id] + value));
        if (frequencyPenalty != 0 || presencePenalty != 0) {
            boolean[] seen = new boolean[logits.length];
            for (int id : generated) {
                double penalty = frequencyPenalty + (seen[id] ? 0 : presencePenalty);
                seen[id] = true;
                logits[id] = (float) (logits[id] - penalty);
            }
        }
    }
}
