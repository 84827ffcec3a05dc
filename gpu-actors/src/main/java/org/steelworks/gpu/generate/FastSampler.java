package org.steelworks.gpu.generate;

import java.util.stream.LongStream;

/**
 * A fast path for {@link SamplingRule} that samples the same token without {@link StrictMath}.
 *
 * <p>Top-p and sampling each compare a cumulative probability with a threshold. That probability is a partial sum of
 * unnormalized softmax weights divided by their total, which is at least 1. The estimate is within 2 ×
 * {@link FastExp#MAX_RELATIVE_ERROR} of the true value, plus rounding. Rounding and flushing tiny weights to zero shift the
 * estimated and the exact value by less than 2^-51 per token each.
 *
 * <p>A result is accepted only if the cumulative sums before and after the token are both outside this error margin
 * around the threshold. The exact computation must then agree.
 */
final class FastSampler {
    /** Returned if a threshold lies within the error margin. The caller must fall back to the exact computation. */
    static final int UNDECIDED = -1;

    private static final int BLOCK = 256;

    private final float[] scaledLogits;
    private final double maxLogit;

    /** Tokens more than this far below the largest logit have zero weight. */
    private final double maxDistance;

    private FastSampler(float[] scaledLogits, float maxLogit, double minP) {
        this.scaledLogits = scaledLogits;
        this.maxLogit = maxLogit;
        this.maxDistance = Math.min(FastExp.MAX_DISTANCE, SamplingRule.maxDistance(minP));
    }

    /**
     * Returns the index of the sampled token, or {@link #UNDECIDED}. {@code maxLogit} is the maximum logit and must be
     * finite.
     */
    static int choose(float[] scaledLogits, float maxLogit, double minP, double uniform) {
        return new FastSampler(scaledLogits, maxLogit, minP).sample(uniform);
    }

    /** The error margin of a cumulative probability over so many tokens. */
    static double margin(int tokens) {
        return 4 * FastExp.MAX_RELATIVE_ERROR + tokens * 0x1.0p-49;
    }

    private int sample(double uniform) {
        double[] blockMasses = new double[(scaledLogits.length + BLOCK - 1) / BLOCK];
        for (int block = 0; block < blockMasses.length; block++) {
            blockMasses[block] = mass(block * BLOCK, Math.min(scaledLogits.length, (block + 1) * BLOCK));
        }
        double total = sum(blockMasses);
        double margin = margin(scaledLogits.length);
        double threshold = uniform * total;
        double massBefore = 0;
        int block = 0;
        while (block < blockMasses.length - 1 && massBefore + blockMasses[block] <= threshold) {
            massBefore += blockMasses[block++];
        }
        for (int i = block * BLOCK; i < scaledLogits.length; i++) {
            double massAfter = massBefore + mass(i, i + 1);
            if (massAfter > threshold) {
                return massBefore < threshold - margin * total && massAfter > threshold + margin * total
                        ? i
                        : UNDECIDED;
            }
            massBefore = massAfter;
        }
        return UNDECIDED;
    }

    private double mass(int from, int to) {
        double mass = 0;
        for (int i = from; i < to; i++) {
            double distance = maxLogit - scaledLogits[i];
            if (distance <= maxDistance) {
                mass += FastExp.expNegative(distance);
            }
        }
        return mass;
    }

    static double sum(double[] values) {
        double sum = 0;
        for (double value : values) {
            sum += value;
        }
        return sum;
    }
}
