package org.steelworks.gpu.generate;

import java.util.stream.LongStream;

/**
 * A fast path for {@link SamplingRule} that samples the same token without a full sort or {@link StrictMath}.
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
    private final double margin;
    /** Tokens more than this far below the largest logit have zero weight. */
    private double maxDistance = FastExp.MAX_DISTANCE;
    /** Tokens of a lower {@link SamplingRule#sortKey} have no weight. */
    private long lowestRank = Long.MIN_VALUE;

    private FastSampler(float[] scaledLogits, float maxLogit) {
        this.scaledLogits = scaledLogits;
        this.maxLogit = maxLogit;
        this.margin = 4 * FastExp.MAX_RELATIVE_ERROR + scaledLogits.length * 0x1.0p-49;
    }

    /**
     * Returns the index of the sampled token, or {@link #UNDECIDED}. {@code maxLogit} is the maximum logit and must be
     * finite.
     */
    static int choose(float[] scaledLogits, float maxLogit, Sampling sampling, double uniform) {
        FastSampler estimate = new FastSampler(scaledLogits, maxLogit);
        if (sampling.topP() < 1 && !estimate.applyTopP(sampling.topP())) {
            return UNDECIDED;
        }
        estimate.maxDistance = Math.min(estimate.maxDistance, SamplingRule.maxDistance(sampling.minP()));
        return estimate.sample(uniform);
    }

    /**
     * Finds the top-p cutoff, sorting only the tokens in the cutoff's {@link FastExp} table cell. Returns false if the
     * cutoff is within the error margin.
     */
    private boolean applyTopP(double topP) {
        double[] masses = new double[FastExp.CELLS];
        for (float logit : scaledLogits) {
            double distance = maxLogit - logit;
            if (distance <= FastExp.MAX_DISTANCE) {
                masses[FastExp.cell(distance)] += FastExp.expNegative(distance);
            }
        }
        double total = sum(masses);
        double threshold = (1 - topP) * total;
        double tailMass = 0;
        int cell = masses.length - 1;
        while (cell > 0 && tailMass + masses[cell] <= threshold) {
            tailMass += masses[cell--];
        }
        long[] ranks = ranksIn(cell);
        for (int i = 0; i < ranks.length; i++) {
            double distance = maxLogit - scaledLogits[(int) ranks[i]];
            double massAfter = tailMass + FastExp.expNegative(distance);
            boolean mostLikely = cell == 0 && i == ranks.length - 1;
            if (mostLikely || massAfter > threshold) {
                lowestRank = ranks[i];
                maxDistance = distance;
                return tailMass < threshold - margin * total && (mostLikely || massAfter > threshold + margin * total);
            }
            tailMass = massAfter;
        }
        return false;
    }

    private long[] ranksIn(int cell) {
        LongStream.Builder ranks = LongStream.builder();
        for (int i = 0; i < scaledLogits.length; i++) {
            double distance = maxLogit - scaledLogits[i];
            if (FastExp.cell(distance) == cell && distance <= FastExp.MAX_DISTANCE) {
                ranks.add(SamplingRule.sortKey(scaledLogits[i], i));
            }
        }
        return ranks.build().sorted().toArray();
    }

    private int sample(double uniform) {
        double[] blockMasses = new double[(scaledLogits.length + BLOCK - 1) / BLOCK];
        for (int block = 0; block < blockMasses.length; block++) {
            blockMasses[block] = mass(block * BLOCK, Math.min(scaledLogits.length, (block + 1) * BLOCK));
        }
        double total = sum(blockMasses);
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
            if (distance < maxDistance
                    || (distance == maxDistance && SamplingRule.sortKey(scaledLogits[i], i) >= lowestRank)) {
                mass += FastExp.expNegative(distance);
            }
        }
        return mass;
    }

    private static double sum(double[] values) {
        double sum = 0;
        for (double value : values) {
            sum += value;
        }
        return sum;
    }
}
