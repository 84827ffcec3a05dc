package org.steelworks.gpu.generate;

import java.util.Arrays;
import java.util.function.IntPredicate;

/**
 * The sort-based reference sampler, as used in released versions. The current sampler must produce the same tokens so
 * that existing runs and seeded generations stay reproducible.
 */
final class SortingSampler {
    private SortingSampler() {}

    /**
     * Samples the token after {@code context}. The last {@code generated} tokens of the context were generated, and the rest
     * is the prompt.
     */
    static int next(float[] logits, int[] context, Sampling sampling, int generated) {
        return next(logits, context, sampling, generated, id -> true);
    }

    /** Samples as if the tokens that are not allowed had no probability. */
    static int next(float[] logits, int[] context, Sampling sampling, int generated, IntPredicate allowed) {
        float[] penalised = applyRepetitionPenalty(logits, context, sampling.repetitionPenalty());
        int[] counts = new int[logits.length];
        for (int i = context.length - generated; i < context.length; i++) {
            counts[context[i]]++;
        }
        for (int id = 0; id < logits.length; id++) {
            penalised[id] = allowed.test(id)
                    ? adjusted(penalised[id], id, counts[id], sampling.adjustments())
                    : Float.NEGATIVE_INFINITY;
        }
        if (sampling.greedy()) {
            return argmax(penalised);
        }
        return choose(filteredProbabilities(penalised, sampling), SamplingRule.uniform(sampling.seed(), generated));
    }

    /** Each occurrence of a generated token is subtracted alone, and rounded to fp32. */
    private static float adjusted(float logit, int id, int occurrences, LogitAdjustments adjustments) {
        Double bias = adjustments.bias().get(id);
        float result = bias == null ? logit : (float) (logit + bias);
        for (int i = 0; i < occurrences; i++) {
            result = (float) (result - (adjustments.frequencyPenalty() + (i == 0 ? adjustments.presencePenalty() : 0)));
        }
        return result;
    }

    /** Returns each token's probability, which is exactly 0 for filtered tokens. The temperature must not be 0. */
    static double[] probabilities(float[] logits, int[] context, Sampling sampling) {
        return filteredProbabilities(applyRepetitionPenalty(logits, context, sampling.repetitionPenalty()), sampling);
    }

    private static double[] filteredProbabilities(float[] penalised, Sampling sampling) {
        float[] scaled = penalised;
        for (int i = 0; i < scaled.length; i++) {
            scaled[i] = (float) (scaled[i] / sampling.temperature());
        }
        float maxLogit = scaled[argmax(scaled)];
        boolean[] keep = new boolean[scaled.length];
        float topKThreshold = sampling.topK() > 0 && sampling.topK() < scaled.length
                ? kthLargest(scaled, sampling.topK())
                : Float.NEGATIVE_INFINITY;
        int kept = 0;
        for (int i = 0; i < scaled.length; i++) {
            keep[i] = scaled[i] >= topKThreshold;
            kept += keep[i] ? 1 : 0;
        }
        if (sampling.topP() < 1) {
            applyTopP(scaled, keep, kept, maxLogit, sampling.topP());
        }
        for (int i = 0; i < scaled.length; i++) {
            if (StrictMath.exp((double) scaled[i] - maxLogit) < sampling.minP()) {
                keep[i] = false;
            }
        }
        return softmax(scaled, keep, maxLogit);
    }

    private static float[] applyRepetitionPenalty(float[] logits, int[] context, double penalty) {
        float[] result = logits.clone();
        if (penalty != 1) {
            for (int id : context) {
                float logit = logits[id];
                result[id] = (float) (logit < 0 ? logit * penalty : logit / penalty);
            }
        }
        return result;
    }

    private static float kthLargest(float[] values, int k) {
        float[] sorted = values.clone();
        Arrays.sort(sorted);
        return sorted[sorted.length - k];
    }

    /**
     * Applies top-p filtering: drops the least likely tokens whose cumulative probability is at most 1 - topP. Always
     * keeps at least one token.
     */
    private static void applyTopP(float[] scaled, boolean[] keep, int kept, float maxLogit, double topP) {
        long[] order = new long[kept];
        double total = 0;
        int n = 0;
        for (int i = 0; i < scaled.length; i++) {
            if (keep[i]) {
                order[n++] = (long) sortable(scaled[i]) << 32 | i;
                total += StrictMath.exp((double) scaled[i] - maxLogit);
            }
        }
        Arrays.sort(order);
        double cumulative = 0;
        for (int i = 0; i < n - 1; i++) {
            int id = (int) order[i];
            cumulative += StrictMath.exp((double) scaled[id] - maxLogit);
            if (cumulative / total > 1 - topP) {
                return;
            }
            keep[id] = false;
        }
    }

    /** Maps a float to an int with the same sort order. */
    private static int sortable(float value) {
        int bits = Float.floatToIntBits(value);
        return bits ^ (bits >> 31 & Integer.MAX_VALUE);
    }

    private static double[] softmax(float[] scaled, boolean[] keep, float maxLogit) {
        double[] probabilities = new double[scaled.length];
        double total = 0;
        for (int i = 0; i < scaled.length; i++) {
            if (keep[i]) {
                probabilities[i] = StrictMath.exp((double) scaled[i] - maxLogit);
                total += probabilities[i];
            }
        }
        for (int i = 0; i < scaled.length; i++) {
            probabilities[i] /= total;
        }
        return probabilities;
    }

    /** Samples by inverse CDF: returns the first token whose cumulative probability exceeds {@code uniform}. */
    static int choose(double[] probabilities, double uniform) {
        double sum = 0;
        int last = 0;
        for (int i = 0; i < probabilities.length; i++) {
            if (probabilities[i] > 0) {
                last = i;
                sum += probabilities[i];
                if (sum > uniform) {
                    return i;
                }
            }
        }
        return last;
    }

    /** Returns the index of the first maximum. */
    static int argmax(float[] values) {
        int best = 0;
        for (int i = 1; i < values.length; i++) {
            if (values[i] > values[best]) {
                best = i;
            }
        }
        return best;
    }
}
