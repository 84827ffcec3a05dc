package org.steelworks.data.clean.dedup;

import java.util.Arrays;
import org.steelworks.data.order.MersenneTwister;

/**
 * The MinHash permutations {@code (a x + b) mod (2^61 - 1)}, truncated to 32 bits, and their division into LSH bands.
 * As in Data-Juicer, the product wraps at 2^64, and {@code a} and {@code b} come from NumPy's generator with seed 42.
 * Immutable.
 */
public final class MinHashBands {
    private static final long PRIME = (1L << 61) - 1;
    private static final int SEED = 42;
    /** Intervals of Simpson's rule. */
    private static final int INTERVALS = 512;

    private final int bandCount;
    private final int rowsPerBand;
    private final long[] a;
    private final long[] b;

    /**
     * @param permutations the number of permutations available, of which {@code bandCount * rowsPerBand} are used
     * @param bandCount the number of bands
     * @param rowsPerBand the number of permutations per band
     */
    public MinHashBands(int permutations, int bandCount, int rowsPerBand) {
        if (bandCount < 1 || rowsPerBand < 1 || (long) bandCount * rowsPerBand > permutations) {
            throw new IllegalArgumentException("num_bands " + bandCount + " times num_rows_per_band " + rowsPerBand
                    + " must be from 1 to num_permutations " + permutations);
        }
        this.bandCount = bandCount;
        this.rowsPerBand = rowsPerBand;
        a = new long[bandCount * rowsPerBand];
        b = new long[bandCount * rowsPerBand];
        MersenneTwister random = MersenneTwister.ofSeed(SEED);
        for (int i = 0; i < a.length; i++) {
            a[i] = 1 + nextBounded(random, PRIME - 2);
            b[i] = nextBounded(random, PRIME - 1);
        }
    }

    /**
     * Chooses the bands that minimize the false positive area below the threshold plus the false negative area above
     * it.
     *
     * @param threshold the Jaccard similarity, from 0 to 1
     */
    public static MinHashBands forThreshold(int permutations, double threshold) {
        if (!(threshold >= 0 && threshold <= 1) || permutations < 1) {
            throw new IllegalArgumentException("jaccard_threshold " + threshold + " is not from 0 to 1, or"
                    + " num_permutations " + permutations + " is below 1");
        }
        double minError = Double.POSITIVE_INFINITY;
        int bestBandCount = 1;
        int bestRows = 1;
        for (int bandCount = 1; bandCount <= permutations; bandCount++) {
            for (int rowsPerBand = 1; rowsPerBand <= permutations / bandCount; rowsPerBand++) {
                double falsePositiveArea = collisionArea(0, threshold, bandCount, rowsPerBand);
                double falseNegativeArea = (1 - threshold) - collisionArea(threshold, 1, bandCount, rowsPerBand);
                double error = 0.5 * falsePositiveArea + 0.5 * falseNegativeArea;
                if (error < minError) {
                    minError = error;
                    bestBandCount = bandCount;
                    bestRows = rowsPerBand;
                }
            }
        }
        return new MinHashBands(permutations, bestBandCount, bestRows);
    }

    /** Integrates the probability that two documents share a band over a range of similarities. */
    private static double collisionArea(double from, double to, int bandCount, int rowsPerBand) {
        double step = (to - from) / INTERVALS;
        double sum = 0;
        for (int i = 0; i <= INTERVALS; i++) {
            double weight = i == 0 || i == INTERVALS ? 1 : 2 + 2 * (i & 1);
            sum += weight * (1 - StrictMath.pow(1 - StrictMath.pow(from + i * step, rowsPerBand), bandCount));
        }
        return sum * step / 3;
    }

    /**
     * Draws from {@code [0, max]} by NumPy's masked rejection sampling. Uses the low 61 bits of two 32-bit draws, high
     * word first.
     */
    private static long nextBounded(MersenneTwister random, long max) {
        long value;
        do {
            long high = random.next32();
            value = (high << 32 | Integer.toUnsignedLong(random.next32())) & PRIME;
        } while (value > max);
        return value;
    }

    /** The number of bands. */
    public int bandCount() {
        return bandCount;
    }

    /** The number of permutations per band. */
    public int rowsPerBand() {
        return rowsPerBand;
    }

    int permutations() {
        return a.length;
    }

    /** Applies a permutation to an unsigned 32-bit hash. */
    long permuted(int permutation, long hash) {
        long x = hash * a[permutation] + b[permutation];
        long folded = (x & PRIME) + (x >>> 61);
        return (folded >= PRIME ? folded - PRIME : folded) & 0xFFFFFFFFL;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof MinHashBands bands
                && bands.bandCount == bandCount
                && bands.rowsPerBand == rowsPerBand
                && Arrays.equals(bands.a, a);
    }

    @Override
    public int hashCode() {
        return 31 * bandCount + rowsPerBand;
    }
}
