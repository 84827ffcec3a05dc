package org.steelworks.text.bpe;

import org.agrona.collections.IntArrayList;

/**
 * A direct-mapped cache of the token IDs of short words. The key holds the word's bytes and length in two longs, so a
 * hit is always exact. Not thread-safe.
 */
final class WordCache {
    /** Words with more bytes are not cached. */
    static final int MAX_WORD_BYTES = 15;

    private static final int MAX_IDS = 4;
    private static final int SLOT_BITS = 14;

    private final long[] words = new long[2 << SLOT_BITS];
    /** Up to four IDs per slot, padded with {@link Vocabulary#NONE}. */
    private final int[] ids = new int[MAX_IDS << SLOT_BITS];

    private long low;
    private long high;
    private int slot;

    /** On a hit, appends the word's IDs and returns true. After a miss, the caller may call {@link #store}. */
    boolean find(byte[] text, int from, int to, IntArrayList out) {
        low = 0;
        high = (long) (to - from) << 56;
        int middle = Math.min(to, from + 8);
        for (int i = from; i < middle; i++) {
            low = low << 8 | (text[i] & 0xFF);
        }
        long rest = 0;
        for (int i = middle; i < to; i++) {
            rest = rest << 8 | (text[i] & 0xFF);
        }
        high |= rest;
        slot = (int) ((low * 0x9E3779B97F4A7C15L ^ high * 0xC2B2AE3D27D4EB4FL) >>> (Long.SIZE - SLOT_BITS));
        if (words[2 * slot] != low || words[2 * slot + 1] != high) {
            return false;
        }
        int first = MAX_IDS * slot;
        for (int i = first; i < first + MAX_IDS && ids[i] >= 0; i++) {
            out.addInt(ids[i]);
        }
        return true;
    }

    /** Caches the IDs from index {@code first} onward for the word of the latest miss. */
    void store(IntArrayList out, int first) {
        int count = out.size() - first;
        if (count > MAX_IDS) {
            return;
        }
        words[2 * slot] = low;
        words[2 * slot + 1] = high;
        for (int i = 0; i < MAX_IDS; i++) {
            ids[MAX_IDS * slot + i] = i < count ? out.getInt(first + i) : Vocabulary.NONE;
        }
    }
}
