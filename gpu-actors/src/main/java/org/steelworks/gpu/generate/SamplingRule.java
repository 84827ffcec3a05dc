package org.steelworks.gpu.generate;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Optional;

/**
 * Samples a token from the logits of one position. Applies repetition penalty, adjustments, filter, temperature, top-k,
 * top-p, min-p and softmax, in this order. The given logits are never modified.
 *
 * <p>Logits use fp32, as in Steel-LLM. Probabilities use fp64 and {@link StrictMath}. With many candidates,
 * {@link Nucleus} and {@link FastSampler} almost always find the same result faster.
 */
public final class SamplingRule {
    private static final double UNIT = 0x1.0p-53;
    /** Up to this many tokens, the exact arithmetic costs less than an estimate. */
    private static final int MAX_EXACT_TOKENS = 128;

    private SamplingRule() {}

    /**
     * Samples the token after {@code context}. The last {@code generatedCount} tokens of the context were generated, and the rest
     * is the prompt.
     */
    public static int next(float[] logits, int[] context, Sampling sampling, int generatedCount) {
        return next(logits, context, sampling, generatedCount, generatedCount);
    }

    /** @param draw the index of the random number, which also counts the tokens of earlier turns */
    public static int next(float[] logits, int[] context, Sampling sampling, int generatedCount, int draw) {
        return sampleFromLogits(
                adjusted(logits, context, sampling, generatedCount), sampling, uniform(sampling.seed(), draw));
    }

    /** Samples from the {@code allowed} tokens only. There must be at least one. */
    static int next(float[] logits, int[] context, Sampling sampling, int generatedCount, BitSet allowed) {
        return next(logits, context, sampling, generatedCount, generatedCount, allowed);
    }

    static int next(float[] logits, int[] context, Sampling sampling, int generatedCount, int draw, BitSet allowed) {
        float[] adjusted = adjusted(logits, context, sampling, generatedCount);
        float[] masked = new float[logits.length];
        Arrays.fill(masked, Float.NEGATIVE_INFINITY);
        for (int from = allowed.nextSetBit(0); from >= 0; ) {
            int to = allowed.nextClearBit(from);
            System.arraycopy(adjusted, from, masked, from, to - from);
            from = allowed.nextSetBit(to);
        }
        int id = sampleFromLogits(masked, sampling, uniform(sampling.seed(), draw));
        if (!allowed.get(id)) {
            // Fall back to argmax. Non-finite logits, or logits that overflow at a tiny temperature, do not define a
            // distribution.
            id = argmax(masked);
        }
        return allowed.get(id) ? id : allowed.nextSetBit(0);
    }

    /** The token that the random number {@code uniform} selects. */
    static int sampleFromLogits(float[] logits, Sampling sampling, double uniform) {
        if (sampling.greedy()) {
            return argmax(logits);
        }
        // The division keeps the order of the logits.
        float maxLogit = (float) (logits[argmax(logits)] / sampling.temperature());
        if (!Float.isFinite(maxLogit)) {
            return 0;
        }
        if (!topKApplies(sampling.topK(), logits)) {
            return draw(logits, sampling.temperature(), maxLogit, sampling, uniform);
        }
        float[] scaled = scaled(logits, sampling.temperature());
        int[] ids = indicesAtLeast(scaled, kthLargest(scaled, sampling.topK()));
        return ids.length == 0 ? 0 : ids[draw(gather(scaled, ids), 1, maxLogit, sampling, uniform)];
    }

    /** @param temperature what the logits still have to be divided by */
    private static int draw(float[] logits, double temperature, float maxLogit, Sampling sampling, double uniform) {
        if (sampling.topP() == 1) {
            return drawWithoutTopP(logits, temperature, maxLogit, sampling.minP(), uniform);
        }
        Optional<Nucleus> nucleus = logits.length > MAX_EXACT_TOKENS
                ? Nucleus.of(new WeightBlock(logits, temperature, maxLogit, 0), sampling.topP())
                : Optional.empty();
        return nucleus.map(
                        kept -> kept.ids()[drawWithoutTopP(kept.scaledLogits(), 1, maxLogit, sampling.minP(), uniform)])
                .orElseGet(() -> sampleFromProbabilities(
                        softmax(scaled(logits, temperature), maxLogit, sampling.topP(), sampling.minP()), uniform));
    }

    private static int drawWithoutTopP(
            float[] logits, double temperature, float maxLogit, double minP, double uniform) {
        int estimated = logits.length > MAX_EXACT_TOKENS
                ? FastSampler.choose(new WeightBlock(logits, temperature, maxLogit, minP), uniform)
                : FastSampler.UNDECIDED;
        return estimated != FastSampler.UNDECIDED
                ? estimated
                : sampleFromProbabilities(softmax(scaled(logits, temperature), maxLogit, 1, minP), uniform);
    }

    /**
     * Returns the probability of every token, which is exactly 0 for filtered tokens. The temperature must not be 0.
     */
    static double[] probabilities(float[] logits, int[] context, Sampling sampling) {
        float[] scaled = scaled(adjusted(logits, context, sampling, 0), sampling.temperature());
        int[] ids = indicesAtLeast(
                scaled,
                topKApplies(sampling.topK(), scaled) ? kthLargest(scaled, sampling.topK()) : Float.NEGATIVE_INFINITY);
        double[] kept = softmax(gather(scaled, ids), scaled[argmax(scaled)], sampling.topP(), sampling.minP());
        double[] all = new double[scaled.length];
        for (int i = 0; i < ids.length; i++) {
            all[ids[i]] = kept[i];
        }
        return all;
    }

    /** Applies the repetition penalty and logit adjustments to a copy. Returns the input array if there are none. */
    private static float[] adjusted(float[] logits, int[] context, Sampling sampling, int generatedCount) {
        double penalty = sampling.repetitionPenalty();
        if (penalty == 1 && sampling.adjustments().equals(LogitAdjustments.NONE)) {
            return logits;
        }
        float[] result = logits.clone();
        if (penalty != 1) {
            for (int id : context) {
                float logit = logits[id];
                result[id] = (float) (logit < 0 ? logit * penalty : logit / penalty);
            }
        }
        sampling.adjustments()
                .apply(result, Arrays.copyOfRange(context, context.length - generatedCount, context.length));
        return result;
    }

    private static float[] scaled(float[] logits, double temperature) {
        if (temperature == 1) {
            return logits;
        }
        float[] scaled = new float[logits.length];
        for (int i = 0; i < scaled.length; i++) {
            scaled[i] = (float) (logits[i] / temperature);
        }
        return scaled;
    }

    private static boolean topKApplies(int topK, float[] logits) {
        return topK > 0 && topK < logits.length;
    }

    /** Keeps the k largest values in a heap, whose root rejects most others with one comparison. NaN counts as largest. */
    private static float kthLargest(float[] values, int k) {
        float[] heap = new float[k];
        Arrays.fill(heap, Float.NEGATIVE_INFINITY);
        float root = heap[0];
        for (float value : values) {
            if (value <= root || Float.compare(value, root) <= 0) {
                continue;
            }
            int index = 0;
            for (int child = 1; child < k; child = 2 * index + 1) {
                if (child + 1 < k && Float.compare(heap[child + 1], heap[child]) < 0) {
                    child++;
                }
                if (Float.compare(heap[child], value) >= 0) {
                    break;
                }
                heap[index] = heap[child];
                index = child;
            }
            heap[index] = value;
            root = heap[0];
        }
        return root;
    }

    private static int[] indicesAtLeast(float[] values, float threshold) {
        int[] ids = new int[MAX_EXACT_TOKENS];
        int count = 0;
        for (int i = 0; i < values.length; i++) {
            if (values[i] >= threshold) {
                if (count == ids.length) {
                    ids = Arrays.copyOf(ids, 2 * count);
                }
                ids[count++] = i;
            }
        }
        return Arrays.copyOf(ids, count);
    }

    private static float[] gather(float[] values, int[] ids) {
        float[] gathered = new float[ids.length];
        for (int i = 0; i < ids.length; i++) {
            gathered[i] = values[ids[i]];
        }
        return gathered;
    }

    /** The exact probabilities after top-p and min-p. */
    private static double[] softmax(float[] scaled, float maxLogit, double topP, double minP) {
        double[] weights = new double[scaled.length];
        for (int i = 0; i < scaled.length; i++) {
            weights[i] = Float.isNaN(scaled[i]) ? 0 : StrictMath.exp((double) scaled[i] - maxLogit);
        }
        if (topP < 1) {
            applyTopP(scaled, weights, topP);
        }
        double maxDistance = maxDistance(minP);
        double total = 0;
        for (int i = 0; i < scaled.length; i++) {
            if ((double) maxLogit - scaled[i] > maxDistance) {
                weights[i] = 0;
            }
            total += weights[i];
        }
        for (int i = 0; i < scaled.length; i++) {
            weights[i] /= total;
        }
        return weights;
    }

    /**
     * Applies top-p by zeroing the least likely tokens whose cumulative probability is at most 1 - topP. Always keeps
     * at least one token.
     */
    private static void applyTopP(float[] scaled, double[] weights, double topP) {
        long[] order = new long[scaled.length];
        double total = 0;
        int n = 0;
        for (int i = 0; i < scaled.length; i++) {
            if (weights[i] > 0) {
                order[n++] = sortKey(scaled[i], i);
                total += weights[i];
            }
        }
        Arrays.sort(order, 0, n);
        double cumulative = 0;
        for (int i = 0; i < n - 1; i++) {
            int id = (int) order[i];
            cumulative += weights[id];
            if (cumulative / total > 1 - topP) {
                return;
            }
            weights[id] = 0;
        }
    }

    /** Returns the maximum distance below the top logit that min-p allows. It is infinite if {@code minP} is 0. */
    static double maxDistance(double minP) {
        return -StrictMath.log(minP);
    }

    /** Returns a sort key that orders tokens by logit, then by index. The low 32 bits hold the index. */
    static long sortKey(float logit, int index) {
        int bits = Float.floatToIntBits(logit);
        return (long) (bits ^ (bits >> 31 & Integer.MAX_VALUE)) << 32 | index;
    }

    /** Returns the first token whose cumulative probability exceeds {@code uniform}. */
    static int sampleFromProbabilities(double[] probabilities, double uniform) {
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
        float maxValue = values[0];
        for (int i = 1; i < values.length; i++) {
            if (values[i] > maxValue) {
                maxValue = values[i];
                best = i;
            }
        }
        return best;
    }

    /** A number in [0, 1) that depends on the seed and the counter alone (two rounds of SplitMix64's finaliser). */
    static double uniform(long seed, long counter) {
        long key = mix(seed + 0x9e3779b97f4a7c15L);
        return (mix(mix(counter * 0x9e3779b97f4a7c15L + key) ^ key) >>> 11) * UNIT;
    }

    private static long mix(long z) {
        long x = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
        x = (x ^ (x >>> 27)) * 0x94d049bb133111ebL;
        return x ^ (x >>> 31);
    }
}
