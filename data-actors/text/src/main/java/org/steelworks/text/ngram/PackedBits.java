package org.steelworks.text.ngram;

import org.steelworks.text.bytes.LargeBytes;

/** Reads bit-packed integers of up to 57 bits, least significant bit first. */
final class PackedBits {
    private PackedBits() {}

    /** The number of bits needed for values up to {@code largest}. */
    static int width(long largest) {
        return Long.SIZE - Long.numberOfLeadingZeros(largest);
    }

    /**
     * Reads one integer.
     *
     * @param base the byte offset of the packed array
     * @param bit the bit offset from {@code base}
     */
    static long read(LargeBytes bytes, long base, long bit, int width) {
        return bytes.getLong(base + (bit >>> 3)) >>> (bit & 7) & (1L << width) - 1;
    }
}
