package org.steelworks.gpu.generate;

import java.util.stream.LongStream;

/**
 * A fast path for {@link SamplingRule} that samples the same token without a full sort or {@link StrictMath}.
 *
 * <p>Top-p and sampling each compare a cumulative probability with a threshold. That probability is a partial sum of
 * unnormalized softmax weights divided by their total, which is at least 1. The estimate is within 2 ×
 * {@link FastExp#ERROR} of the true value, plus rounding. Rounding and flushing tiny weights to zero shift the
 * estimated and the exact value by less than 2^-51 per token each.
 *
 * <p>A result is accepted only if the cumulative sums before and after the token are both outside this error margin
 * around the threshold. The exact computation must then agree.
 */
final class DrawEstimate {
    /** Returned if a threshold lies within the error margin. The caller must fall back to the exact computation. */
    static final int UNDECIDED = -1;

    private static final int BLOCK = 256;

    private final float[] scaled;
    private final double largest;
    private final double margin;
    /** Tokens more than this far below the largest logit have zero weight. */
    private double maxDistance = FastExp.MAX_DISTANCE;
    /** Tokens of a lower {@link SamplingRule#rank} have no weight. */
    private long lowestRank = Long.MIN_VALUE;

    private DrawEstimate(float[] scaled, float largest) {
        this.scaled = scaled;
        this.largest = largest;
        this.margin = 4 * FastExp.ERROR + scaled.length * 0x1.0p-49;
    }

    /**
     * Returns the index of the sampled token, or {@link #UNDECIDED}. {@code largest} is the maximum logit and must be
     * finite.
     */
    static int choose(float[] scaled, float largest, Sampling sampling, double uniform) {
        DrawEstimate estimate = new DrawEstimate(scaled, largest);
        if (sampling.topP() < 1 && !estimate.dropTail(sampling.topP())) {
            return UNDECIDED;
        }
        estimate.maxDistance = Math.min(estimate.maxDistance, SamplingRule.maxDistance(sampling.minP()));
        return estimate.draw(uniform);
    }

    /**
     * Finds the top-p cutoff, sorting only the tokens in the cutoff's {@link FastExp} table cell. Returns false if the
     * cutoff is within the error margin.
     */
    private boolean dropTail(double topP) {
        double[] masses = new double[FastExp.CELLS];
        for (float logit : scaled) {
            double distance = largest - logit;
            if (distance <= FastExp.MAX_DISTANCE) {
                masses[FastExp.cell(distance)] += FastExp.ofMinus(distance);
            }
        }
        double total = sum(masses);
        double threshold = (1 - topP) * total;
        double below = 0;
        int cell = masses.length - 1;
        while (cell > 0 && below + masses[cell] <= threshold) {
            below += masses[cell--];
        }
        long[] ranks = ranksIn(cell);
        for (int i = 0; i < ranks.length; i++) {
            double distance = largest - scaled[(int) ranks[i]];
            double after = below + FastExp.ofMinus(distance);
            boolean mostLikely = cell == 0 && i == ranks.length - 1;
            if (mostLikely || after > threshold) {
                lowestRank = ranks[i];
                maxDistance = distance;
                return below < threshold - margin * total && (mostLikely || after > threshold + margin * total);
            }
            below = after;
        }
        return false;
    }

    private long[] ranksIn(int cell) {
        LongStream.Builder ranks = LongStream.builder();
        for (int i = 0; i < scaled.length; i++) {
            double distance = largest - scaled[i];
            if (FastExp.cell(distance) == cell && distance <= FastExp.MAX_DISTANCE) {
                ranks.add(SamplingRule.rank(scaled[i], i));
            }
        }
        return ranks.build().sorted().toArray();
    }

    private int draw(double uniform) {
        double[] blocks = new double[(scaled.length + BLOCK - 1) / BLOCK];
        for (int block = 0; block < blocks.length; block++) {
            blocks[block] = mass(block * BLOCK, Math.min(scaled.length, (block + 1) * BLOCK));
        }
        double total = sum(blocks);
        double threshold = uniform * total;
        double before = 0;
        int block = 0;
        while (block < blocks.length - 1 && before + blocks[block] <= threshold) {
            before += blocks[block++];
        }
        for (int i = block * BLOCK; i < scaled.length; i++) {
            double after = before + mass(i, i + 1);
            if (after > threshold) {
                return before < threshold - margin * total && after > threshold + margin * total ? i : UNDECIDED;
            }
            before = after;
        }
        return UNDECIDED;
    }

    private double mass(int from, int to) {
        double mass = 0;
        for (int i = from; i < to; i++) {
            double distance = largest - scaled[i];
            if (distance < maxDistance || (distance == maxDistance && SamplingRule.rank(scaled[i], i) >= lowestRank)) {
                mass += FastExp.ofMinus(distance);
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
