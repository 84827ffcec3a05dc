package org.steelworks.data.clean.dedup;

import java.util.Arrays;
import org.steelworks.data.clean.Deduplicator;
import org.steelworks.data.clean.Likeness;

/**
 * Drops a document if its set of {@link WordShingles shingles} is similar to that of an earlier kept document. MinHash
 * LSH (Broder 1997) finds candidate pairs, which are then verified by Jaccard similarity.
 *
 * <p>A signature holds the number of distinct shingles, the LSH keys, and the smallest 32-bit shingle hashes in
 * ascending order, packed two per long.
 *
 * @param threshold the minimum Jaccard similarity of a duplicate
 */
public record JaccardDeduplicator(double threshold) implements Deduplicator {
    public static final String NAME = "document_jaccard_deduplicator";

    /** Two sets with similarity s share a band with probability 1 - (1 - s^4)^16, which is 0.9998 at 0.8. */
    private static final int BANDS = 16;

    private static final int ROWS = 4;

    /**
     * One key per band, plus a hash of all shingles. The extra key finds an exact copy even if all its LSH buckets are
     * overfull.
     */
    private static final int KEYS = BANDS + 1;

    private static final int HEADER = 1 + KEYS;

    /** Larger sets are compared by a sample of this size, which has a standard error of at most 0.016. */
    private static final int SAMPLE_SIZE = 1024;

    /** Makes the shingles this many times longer for texts with few distinct tokens. */
    private static final int MONOTONOUS_WEIGHT_FACTOR = 4;

    public JaccardDeduplicator {
        if (!(threshold >= 0.5 && threshold <= 1)) {
            throw new IllegalArgumentException("jaccard_threshold " + threshold + " is not from 0.5 to 1");
        }
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public int signatureLongs(long first) {
        return HEADER + ((int) Math.min(first, SAMPLE_SIZE) + 1) / 2;
    }

    @Override
    public long[] signature(String text) {
        WordShingles words = new WordShingles(text);
        long[] shingles = words.hashes(WordShingles.WEIGHT);
        int[] set = set(shingles);
        if (2 * set.length < shingles.length && words.isMonotonous()) {
            // Texts with very few different tokens, such as tables of 0 and 1, all contain the same short shingles.
            shingles = words.hashes(MONOTONOUS_WEIGHT_FACTOR * WordShingles.WEIGHT);
            set = set(shingles);
        }
        long[] signature = new long[signatureLongs(set.length)];
        signature[0] = set.length;
        long[] minima = minima(shingles);
        for (int i = 0; i < minima.length; i++) {
            signature[1 + i / ROWS] = WordShingles.mix(signature[1 + i / ROWS] + minima[i]);
        }
        for (long shingle : shingles) {
            signature[KEYS] += shingle;
        }
        for (int i = 0; i < Math.min(set.length, SAMPLE_SIZE); i++) {
            signature[HEADER + (i >> 1)] |= Integer.toUnsignedLong(set[i]) << ((i & 1) << 5);
        }
        return signature;
    }

    /** The distinct 32-bit hashes in ascending order. */
    private static int[] set(long[] shingles) {
        int[] set = new int[shingles.length];
        for (int i = 0; i < set.length; i++) {
            set[i] = (int) shingles[i];
        }
        Arrays.sort(set);
        int size = 1;
        for (int i = 1; i < set.length; i++) {
            if (set[i] != set[size - 1]) {
                set[size++] = set[i];
            }
        }
        return Arrays.copyOf(set, size);
    }

    /**
     * MinHash values by fast similarity sketching (Dahlgaard, Knudsen and Thorup 2017). Each round hashes every shingle
     * into one bin, and a bin keeps the smallest hash of the first round that reaches it. A long text needs one round.
     */
    private static long[] minima(long[] shingles) {
        long[] minima = new long[BANDS * ROWS];
        long filled = 0;
        for (long round = 1; filled != -1L; round++) {
            long earlier = filled;
            for (long shingle : shingles) {
                long hash = WordShingles.mix(shingle + round * WordShingles.MULTIPLIER);
                int bin = (int) hash & (BANDS * ROWS - 1);
                long bit = 1L << bin;
                if ((earlier & bit) == 0 && ((filled & bit) == 0 || hash < minima[bin])) {
                    minima[bin] = hash;
                    filled |= bit;
                }
            }
        }
        return minima;
    }

    @Override
    public Likeness similarity() {
        return new Likeness.Verified(KEYS, this::resembles);
    }

    private boolean resembles(long[] a, long[] b) {
        if (Math.min(a[0], b[0]) < threshold * Math.max(a[0], b[0])) {
            return false;
        }
        int sizeA = (int) Math.min(a[0], SAMPLE_SIZE);
        int sizeB = (int) Math.min(b[0], SAMPLE_SIZE);
        int maxUnshared = 1 + (int) ((sizeA + sizeB) * (1 - threshold) / (1 + threshold));
        int i = 0;
        int j = 0;
        int shared = 0;
        while (i < sizeA && j < sizeB) {
            int x = (int) (a[HEADER + (i >> 1)] >> ((i & 1) << 5));
            int y = (int) (b[HEADER + (j >> 1)] >> ((j & 1) << 5));
            if (x == y) {
                shared++;
                i++;
                j++;
            } else if (i + j - 2 * shared >= maxUnshared) {
                return false;
            } else if (x < y) {
                i++;
            } else {
                j++;
            }
        }
        // If a set was truncated to a sample, estimate the union only over the hash range that both signatures cover.
        boolean sampleEnded = (i == sizeA && a[0] > SAMPLE_SIZE) || (j == sizeB && b[0] > SAMPLE_SIZE);
        int union = (sampleEnded ? i + j : sizeA + sizeB) - shared;
        return shared >= threshold * union;
    }
}
