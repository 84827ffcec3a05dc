package org.steelworks.text.ngram;

import org.steelworks.text.bytes.LargeBytes;

/**
 * The pointers from the n-grams of one trie level to their children. A pointer's low bits are stored inline, after the
 * n-gram's weights. Without array compression, all its bits are inline. With it, an array maps each value of the high
 * bits to the first n-gram that has it. The array's header has one byte for the version (0) and one for the maximum
 * number of high bits.
 *
 * @param size the size of the array and its header, in bytes
 */
record TriePointers(LargeBytes bytes, int lowBits, long array, long entries, long size) {
    private static final int VERSION = 0;

    /** @param maxPointer number of n-grams of the next length */
    static TriePointers inline(LargeBytes bytes, long maxPointer) {
        return new TriePointers(bytes, PackedBits.width(maxPointer), 0, 0, 0);
    }

    /**
     * Creates array-compressed pointers.
     *
     * @param start the offset of the array's header
     * @param pointers the number of pointers
     * @param maxPointer the number of n-grams of the next length
     * @param maxHighBits the result of {@link #maxHighBits}
     */
    static TriePointers array(LargeBytes bytes, long start, long pointers, long maxPointer, int maxHighBits) {
        int width = PackedBits.width(maxPointer);
        int high = highBits(pointers, maxPointer, Math.min(width, maxHighBits));
        long entries = (maxPointer >>> (width - high)) + 1;
        // The size covers an 8-byte header, the array, and padding to align the array to 8 bytes.
        long array = (start + 7 & ~7L) + Long.BYTES;
        return new TriePointers(bytes, width - high, array, entries, Long.BYTES * (1 + entries) + 7);
    }

    static int maxHighBits(LargeBytes bytes, long start) throws InvalidLanguageModel {
        if (start + 2 > bytes.size() || bytes.getByte(start) != VERSION) {
            throw new InvalidLanguageModel("its array-compressed pointers are not of version " + VERSION
                    + "; run a recent build_binary on the ARPA file");
        }
        return bytes.getByte(start + 1) & 0xFF;
    }

    /** The number of high bits that minimizes the total size. Ties go to the shorter array. */
    private static int highBits(long pointers, long maxPointer, int maxBits) {
        int width = PackedBits.width(maxPointer);
        int best = 0;
        long minCost = Long.MAX_VALUE;
        for (int high = 0; high <= maxBits; high++) {
            long cost = (maxPointer >>> (width - high)) * Long.SIZE - pointers * high;
            if (cost < minCost) {
                minCost = cost;
                best = high;
            }
        }
        return best;
    }

    /**
     * Stores the child range of an n-gram in {@code match}.
     *
     * @param index the n-gram's index
     * @param bit the bit offset of its pointer from {@code base}
     * @param stride the number of bits per n-gram
     */
    void read(long base, long index, long bit, int stride, NGramTables.Match match) {
        match.node = PackedBits.read(bytes, base, bit, lowBits);
        match.nodeEnd = PackedBits.read(bytes, base, bit + stride, lowBits);
        if (entries > 0) {
            long high = high(index, 0);
            match.node |= high << lowBits;
            match.nodeEnd |= high(index + 1, high) << lowBits;
        }
        match.extendsLeft = match.node != match.nodeEnd;
    }

    /**
     * Finds the last array entry that is at most {@code index}. The entry at {@code from} must satisfy that condition.
     */
    private long high(long index, long from) {
        long low = from;
        long upperBound = entries;
        while (upperBound - low > 1) {
            long middle = (low + upperBound) >>> 1;
            if (bytes.getLong(array + Long.BYTES * middle) <= index) {
                low = middle;
            } else {
                upperBound = middle;
            }
        }
        return low;
    }
}
