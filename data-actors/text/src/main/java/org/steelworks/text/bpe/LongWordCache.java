package org.steelworks.text.bpe;

import java.util.Arrays;
import org.steelworks.text.EightBytes;

/**
 * A bounded cache of the token IDs of pieces that are too long for the {@link WordCache}, such as indentation and ruled
 * lines. A hit compares all bytes, so it is always exact. The cache is emptied when it is full. Not thread-safe.
 */
final class LongWordCache {
    /** Pieces with more bytes are not cached. */
    static final int MAX_BYTES = 256;

    private static final int SLOT_BITS = 14;
    private static final int MAX_KEY_BYTES = 1 << 19;
    private static final int MAX_RECORD_INTS = 1 << 17;
    private static final int HEADER = 3;

    /** The offset of each slot's record plus one, or 0. */
    private final int[] slots = new int[1 << SLOT_BITS];
    /** Each record has the start and end of its key, the number of IDs, and the IDs. */
    private final IdBuffer records = new IdBuffer();

    private byte[] keys = new byte[MAX_BYTES];
    private int keyBytes;

    /** On a hit, appends the IDs of {@code text[from, to)}, which has at least eight bytes, and returns true. */
    boolean find(byte[] text, int from, int to, IdBuffer out) {
        int record = slots[slot(text, from, to)] - 1;
        int[] ints = records.array();
        if (record < 0 || !Arrays.equals(keys, ints[record], ints[record + 1], text, from, to)) {
            return false;
        }
        out.addAll(ints, record + HEADER, ints[record + 2]);
        return true;
    }

    /** Caches the IDs from index {@code first} onward for a piece of 8 to {@link #MAX_BYTES} bytes. */
    void store(byte[] text, int from, int to, IdBuffer out, int first) {
        int length = to - from;
        int count = out.size() - first;
        if (keyBytes + length > MAX_KEY_BYTES || records.size() + HEADER + count > MAX_RECORD_INTS) {
            Arrays.fill(slots, 0);
            records.clear();
            keyBytes = 0;
        }
        if (keyBytes + length > keys.length) {
            keys = Arrays.copyOf(keys, 2 * keys.length);
        }
        System.arraycopy(text, from, keys, keyBytes, length);
        slots[slot(text, from, to)] = records.size() + 1;
        records.add(keyBytes);
        keyBytes += length;
        records.add(keyBytes);
        records.add(count);
        records.addAll(out.array(), first, count);
    }

    /** The size of the tables in bytes. */
    long bytes() {
        return keys.length + (long) Integer.BYTES * (slots.length + records.array().length);
    }

    private static int slot(byte[] text, int from, int to) {
        int last = to - Long.BYTES;
        long hash = (long) to - from;
        for (int at = from; at < last; at += Long.BYTES) {
            hash = Long.rotateLeft((hash ^ EightBytes.get(text, at)) * 0x9E3779B97F4A7C15L, 29);
        }
        return (int) (((hash ^ EightBytes.get(text, last)) * 0xC2B2AE3D27D4EB4FL) >>> (Long.SIZE - SLOT_BITS));
    }
}
