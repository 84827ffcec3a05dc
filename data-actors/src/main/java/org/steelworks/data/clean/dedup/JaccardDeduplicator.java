package org.steelworks.data.clean.dedup;

import java.util.Arrays;
import org.steelworks.data.clean.Deduplicator;
import org.steelworks.data.clean.MatchCriterion;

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

    private static final int ROWS_PER_BAND = 4;

    /**
     * One key per band, plus a hash of all shingles. The extra key finds an exact copy even if all its LSH buckets are
     * overfull.
     */
    private static final int KEYS = BANDS + 1;

    private static final int HEADER_LONGS = 1 + KEYS;

    /** Larger sets are compared by a sample of this size, which has a standard error of at most 0.016. */
    private static final int SAMPLE_SIZE = 1024;

    /** Makes the shingles this many times longer for texts with few distinct tokens. */
    private static final int LOW_DIVERSITY_WEIGHT_FACTOR = 4;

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
    public int signatureLongs(long distinctShingles) {
        return HEADER_LONGS + ((int) Math.min(distinctShingles, SAMPLE_SIZE) + 1) / 2;
    }

    @Override
    public long[] signature(String text) {
        WordShingles words = new WordShingles(text);
        long[] shingles = words.hashes(WordShingles.SHINGLE_WEIGHT);
        int[] distinctHashes = distinctHashes(shingles);
        if (2 * distinctHashes.length < shingles.length && words.hasLowTokenDiversity()) {
            // Texts with very few different tokens, such as tables of 0 and 1, all contain the same short shingles.
            shingles = words.hashes(LOW_DIVERSITY_WEIGHT_FACTOR * WordShingles.SHINGLE_WEIGHT);
            distinctHashes = distinctHashes(shingles);
        }
        long[] signature = new long[signatureLongs(distinctHashes.length)];
        signature[0] = distinctHashes.length;
        long[] minHashes = minHashes(shingles);
        for (int i = 0; i < minHashes.length; i++) {
            signature[1 + i / ROWS_PER_BAND] = WordShingles.mix(signature[1 + i / ROWS_PER_BAND] + minHashes[i]);
        }
        for (long shingle : shingles) {
            signature[KEYS] += shingle;
        }
        for (int i = 0; i < Math.min(distinctHashes.length, SAMPLE_SIZE); i++) {
            signature[HEADER_LONGS + (i >> 1)] |= Integer.toUnsignedLong(distinctHashes[i]) << ((i & 1) << 5);
        }
        return signature;
    }

    /** The distinct 32-bit hashes in ascending order. */
    private static int[] distinctHashes(long[] shingles) {
        int[] distinctHashes = new int[shingles.length];
        for (int i = 0; i < distinctHashes.length; i++) {
            distinctHashes[i] = (int) shingles[i];
        }
        Arrays.sort(distinctHashes);
        int size = 1;
        for (int i = 1; i < distinctHashes.length; i++) {
            if (distinctHashes[i] != distinctHashes[size - 1]) {
                distinctHashes[size++] = distinctHashes[i];
            }
        }
        return Arrays.copyOf(distinctHashes, size);
    }

    /**
     * MinHash values by fast similarity sketching (Dahlgaard, Knudsen and Thorup 2017). Each round hashes every shingle
     * into one bin, and a bin keeps the smallest hash of the first round that reaches it. A long text needs one round.
     */
    private static long[] minHashes(long[] shingles) {
        long[] minHashes = new long[BANDS * ROWS_PER_BAND];
        long filledBins = 0;
        for (long round = 1; filledBins != -1L; round++) {
            long previouslyFilledBins = filledBins;
            for (long shingle : shingles) {
                long hash = WordShingles.mix(shingle + round * WordShingles.MULTIPLIER);
                int bin = (int) hash & (BANDS * ROWS_PER_BAND - 1);
                long bit = 1L << bin;
                if ((previouslyFilledBins & bit) == 0 && ((filledBins & bit) == 0 || hash < minHashes[bin])) {
                    minHashes[bin] = hash;
                    filledBins |= bit;
                }
            }
        }
        return minHashes;
    }

    @Override
    public MatchCriterion similarity() {
        return new MatchCriterion.Verified(KEYS, this::isSimilar);
    }

    private boolean isSimilar(long[] a, long[] b) {
        if (Math.min(a[0], b[0]) < threshold * Math.max(a[0], b[0])) {
            return false;
        }
        int sizeA = (int) Math.min(a[0], SAMPLE_SIZE);
        int sizeB = (int) Math.min(b[0], SAMPLE_SIZE);
        int maxSymmetricDifference = 1 + (int) ((sizeA + sizeB) * (1 - threshold) / (1 + threshold));
        int i = 0;
        int j = 0;
        int intersection = 0;
        while (i < sizeA && j < sizeB) {
            int x = (int) (a[HEADER_LONGS + (i >> 1)] >> ((i & 1) << 5));
            int y = (int) (b[HEADER_LONGS + (j >> 1)] >> ((j & 1) << 5));
            if (x == y) {
                intersection++;
                i++;
                j++;
            } else if (i + j - 2 * intersection >= maxSymmetricDifference) {
                return false;
            } else if (x < y) {
                i++;
            } else {
                j++;
            }
        }
        // If a set was truncated to a sample, estimate the union only over the hash range that both signatures cover.
        boolean sampleEnded = (i == sizeA && a[0] > SAMPLE_SIZE) || (j == sizeB && b[0] > SAMPLE_SIZE);
        int union = (sampleEnded ? i + j : sizeA + sizeB) - intersection;
        return intersection >= threshold * union;
    }
}
