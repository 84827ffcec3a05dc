package org.steelworks.text.bpe;

/** Adjacent ranges of one text that are looked up in the {@link WordCache} together. Not thread-safe. */
final class TextBatch {
    /** A batch is full with this many ranges. It has room for the cuts of one more mask. */
    private static final int FULL = 128;

    private static final int CAPACITY = FULL + Long.SIZE + 1;

    /** Range i extends from {@code bounds[i]} to {@code bounds[i + 1]}. */
    final int[] bounds = new int[CAPACITY + 1];
    /** The first half of each range's key. {@link WordCache#prepare} fills this and the next two arrays. */
    final long[] lows = new long[CAPACITY];

    final long[] highs = new long[CAPACITY];
    final int[] hashes = new int[CAPACITY];
    /** {@link WordCache#SEGMENT} or {@link WordCache#PIECE}. */
    long kind;

    private int size;

    TextBatch(long kind) {
        this.kind = kind;
    }

    /** Removes all ranges. The next one starts at this offset. */
    void startAt(int offset) {
        bounds[0] = offset;
        size = 0;
    }

    /** Adds a range that ends at this offset. */
    void cutAt(int offset) {
        bounds[++size] = offset;
    }

    /** Adds a range for each bit i of a mask, which ends at {@code base + i}. */
    void cutAt(int base, long mask) {
        int last = size;
        for (long rest = mask; rest != 0; rest &= rest - 1) {
            bounds[++last] = base + Long.numberOfTrailingZeros(rest);
        }
        size = last;
    }

    int size() {
        return size;
    }

    boolean isFull() {
        return size >= FULL;
    }

    /** The offset at which the next range starts. */
    int end() {
        return bounds[size];
    }
}
