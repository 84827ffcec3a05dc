package org.steelworks.data.clean;

import java.util.function.BiPredicate;

/** The criterion by which two signatures of a {@link Deduplicator} match. */
public sealed interface MatchCriterion {
    /** The signatures are identical. */
    record Equal() implements MatchCriterion {}

    /**
     * The signatures, one long each, are within a Hamming distance. Matches are merged transitively.
     *
     * @param blocks the number of blocks into which the bits are split to find candidate pairs. Any value above
     *     {@code distance} finds the same pairs and affects only the number of comparisons.
     * @param distance the maximum number of differing bits
     */
    record WithinHammingDistance(int blocks, int distance) implements MatchCriterion {
        /** Limits the number of block combinations, since each needs a sort. */
        private static final long MAX_COMBINATIONS = 10_000;

        public WithinHammingDistance {
            if (distance < 0 || blocks <= distance || blocks > Long.SIZE) {
                throw new IllegalArgumentException("num_blocks " + blocks + " and hamming_distance " + distance
                        + " do not fit: num_blocks must be above hamming_distance and at most 64");
            }
            if (combinations(blocks, distance) > MAX_COMBINATIONS) {
                throw new IllegalArgumentException("num_blocks " + blocks + " and hamming_distance " + distance
                        + " give more than " + MAX_COMBINATIONS + " sets of blocks; use fewer blocks");
            }
        }

        private static double combinations(int blocks, int distance) {
            double combinations = 1;
            for (int i = 1; i <= distance; i++) {
                combinations = combinations * (blocks - distance + i) / i;
            }
            return combinations;
        }
    }

    /** The signatures have the same pair of longs at some even index. Matches are merged transitively. */
    record AnyPairEqual() implements MatchCriterion {}

    /**
     * Signatures are candidates if they share a key, and match if they also pass a pairwise check. Matches are not
     * transitive: a document is dropped only if it matches a kept document.
     *
     * @param keys the number of keys, which start at index 1 of the signature. Only keys at the same index are compared
     * @param check receives arrays that start with the two signatures
     */
    record Verified(int keys, BiPredicate<long[], long[]> check) implements MatchCriterion {}
}
