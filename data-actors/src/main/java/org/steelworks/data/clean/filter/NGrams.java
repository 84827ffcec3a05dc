package org.steelworks.data.clean.filter;

/** Counts n-grams of code points or word IDs with a rolling hash, without allocating per n-gram. */
final class NGrams {
    /** Odd multiplier of the polynomial hash, about 2^64 divided by the golden ratio. */
    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    private NGrams() {}

    /**
     * Counts the occurrences of each distinct n-gram.
     *
     * @param items at least n items
     * @return one element per n-gram position, holding the count at the first occurrence and 0 at repeats
     */
    static int[] frequencies(int[] items, int n) {
        int ngramCount = items.length - n + 1;
        int mask = Integer.highestOneBit(ngramCount) * 4 - 1;
        // An open-addressing table of first positions plus one, where 0 is empty. Stored hashes avoid most comparisons.
        int[] firstStart = new int[mask + 1];
        int[] hashes = new int[mask + 1];
        int[] frequency = new int[ngramCount];
        long leadingFactor = power(n - 1);
        long hash = 0;
        for (int i = 0; i < n - 1; i++) {
            hash = hash * MULTIPLIER + items[i] + 1;
        }
        for (int start = 0; start < ngramCount; start++) {
            hash = hash * MULTIPLIER + items[start + n - 1] + 1;
            int mixed = (int) (hash ^ hash >>> 32);
            int slot = mixed & mask;
            while (firstStart[slot] != 0
                    && (hashes[slot] != mixed || !ngramsEqual(items, n, firstStart[slot] - 1, start))) {
                slot = slot + 1 & mask;
            }
            if (firstStart[slot] == 0) {
                firstStart[slot] = start + 1;
                hashes[slot] = mixed;
            }
            frequency[firstStart[slot] - 1]++;
            hash -= leadingFactor * (items[start] + 1);
        }
        return frequency;
    }

    private static long power(int exponent) {
        long power = 1;
        for (int i = 0; i < exponent; i++) {
            power *= MULTIPLIER;
        }
        return power;
    }

    private static boolean ngramsEqual(int[] items, int n, int first, int second) {
        for (int i = 0; i < n; i++) {
            if (items[first + i] != items[second + i]) {
                return false;
            }
        }
        return true;
    }
}
