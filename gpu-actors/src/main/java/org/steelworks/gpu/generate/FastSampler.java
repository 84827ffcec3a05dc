package org.steelworks.gpu.generate;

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

    private FastSampler() {}

    /** The error margin of a cumulative probability over so many tokens. */
    static double margin(int tokens) {
        return 4 * FastExp.MAX_RELATIVE_ERROR + tokens * 0x1.0p-49;
    }

    /** Returns the index of the sampled token, or {@link #UNDECIDED}. */
    static int choose(WeightBlock weights, double uniform) {
        double[] blockMasses = new double[(weights.tokens() + WeightBlock.SIZE - 1) / WeightBlock.SIZE];
        for (int block = 0; block < blockMasses.length; block++) {
            blockMasses[block] = weights.load(block * WeightBlock.SIZE);
        }
        double total = sum(blockMasses);
        double margin = margin(weights.tokens()) * total;
        double threshold = uniform * total;
        double massBefore = 0;
        int block = 0;
        while (block < blockMasses.length - 1 && massBefore + blockMasses[block] <= threshold) {
            massBefore += blockMasses[block++];
        }
        weights.load(block * WeightBlock.SIZE);
        for (int i = 0; i < WeightBlock.SIZE; i++) {
            double massAfter = massBefore + weights.weight(i);
            if (massAfter > threshold) {
                return massBefore < threshold - margin && massAfter > threshold + margin
                        ? block * WeightBlock.SIZE + i
                        : UNDECIDED;
            }
            massBefore = massAfter;
        }
        return UNDECIDED;
    }

    static double sum(double[] values) {
        double sum = 0;
        for (double value : values) {
            sum += value;
        }
        return sum;
    }
}
