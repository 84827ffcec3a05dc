package org.steelworks.text.bpe;

/**
 * A bounded cache of the token IDs of short texts. The key holds the text's bytes, length and kind, so a hit is always
 * exact. Each set has two entries, with the more recently used first. The table starts small and grows with use, so a
 * short command does not pay for it. Not thread-safe.
 *
 * <pre>
 * long 0  bytes 0 to 7
 * long 1  bytes 8 to 14, the length (4 bits), the kind (1 bit) and the number of IDs (3 bits)
 * long 2  IDs 0 to 2
 * long 3  IDs 3 to 5
 * </pre>
 */
final class WordCache {
    /** Texts with more bytes are not cached. */
    static final int MAX_BYTES = 15;

    /** The kind of a text that is split into words and then merged. */
    static final long SEGMENT = 0;
    /** The kind of a text that is only merged. */
    static final long PIECE = 1L << 60;

    /** At this size, the table takes 8 MiB. */
    private static final int MAX_SET_BITS = 17;

    private static final int FIRST_SET_BITS = 9;
    private static final int ENTRY = 4;
    private static final int SET = 2 * ENTRY;

    private static final int ID_BITS = MergeTable.ID_BITS;
    private static final int ID_MASK = (1 << ID_BITS) - 1;
    private static final int IDS_PER_LONG = 3;
    private static final int MAX_IDS = 2 * IDS_PER_LONG;
    private static final int LENGTH_SHIFT = 56;
    private static final int COUNT_SHIFT = 61;
    private static final long KEY_MASK = (1L << COUNT_SHIFT) - 1;

    /** For each length, the bytes of a text in its first and second long. */
    private static final long[] LOW_MASKS = new long[MAX_BYTES + 1];

    private static final long[] HIGH_MASKS = new long[MAX_BYTES + 1];

    static {
        for (int length = 1; length <= MAX_BYTES; length++) {
            LOW_MASKS[length] = PackedBytes.firstBytes(Math.min(length, Long.BYTES));
            HIGH_MASKS[length] = length > Long.BYTES ? PackedBytes.firstBytes(length - Long.BYTES) : 0;
        }
    }

    private int setBits = FIRST_SET_BITS;
    private long[] entries = new long[SET << setBits];
    private int storesUntilGrowth = 1 << setBits;

    /** On a hit, appends the IDs of the non-empty text {@code text[from, to)} and returns true. */
    boolean find(byte[] text, int from, int to, long kind, IdBuffer out) {
        if (to - from > MAX_BYTES) {
            return false;
        }
        long low = low(text, from, to);
        long high = high(text, from, to, kind);
        int set = set(low, high);
        if (!holds(set, low, high) && !promote(set, low, high)) {
            return false;
        }
        int count = (int) (entries[set + 1] >>> COUNT_SHIFT);
        int[] ids = out.reserve(MAX_IDS);
        int size = out.size();
        unpack(entries[set + 2], ids, size);
        if (count > IDS_PER_LONG) {
            unpack(entries[set + 3], ids, size + IDS_PER_LONG);
        }
        out.setSize(size + count);
        return true;
    }

    /** Caches the IDs from index {@code first} onward for a text that was not found, if they fit. */
    void store(byte[] text, int from, int to, long kind, IdBuffer out, int first) {
        int count = out.size() - first;
        if (to - from > MAX_BYTES || count > MAX_IDS) {
            return;
        }
        if (setBits < MAX_SET_BITS && --storesUntilGrowth == 0) {
            grow();
        }
        int[] ids = out.reserve(MAX_IDS);
        long high = high(text, from, to, kind) | ((long) count << COUNT_SHIFT);
        insert(low(text, from, to), high, pack(ids, first), pack(ids, first + IDS_PER_LONG));
    }

    /** The size of the table in bytes. */
    long bytes() {
        return (long) Long.BYTES * entries.length;
    }

    private static long low(byte[] text, int from, int to) {
        return PackedBytes.padded(text, from) & LOW_MASKS[(to - from) & MAX_BYTES];
    }

    private static long high(byte[] text, int from, int to, long kind) {
        long bytes = PackedBytes.padded(text, from + Long.BYTES) & HIGH_MASKS[(to - from) & MAX_BYTES];
        return bytes | ((long) (to - from) << LENGTH_SHIFT) | kind;
    }

    private int set(long low, long high) {
        long hash = (low ^ Long.rotateLeft(high * 0xC2B2AE3D27D4EB4FL, 32)) * 0x9E3779B97F4A7C15L;
        return SET * (int) (hash >>> -setBits);
    }

    private boolean holds(int entry, long low, long high) {
        return ((entries[entry] ^ low) | ((entries[entry + 1] & KEY_MASK) ^ high)) == 0;
    }

    /** If the second entry of a set has this key, swaps it with the first and returns true. */
    private boolean promote(int set, long low, long high) {
        int second = set + ENTRY;
        if (!holds(second, low, high)) {
            return false;
        }
        push(set, low, entries[second + 1], entries[second + 2], entries[second + 3]);
        return true;
    }

    private void insert(long low, long high, long firstIds, long lastIds) {
        push(set(low, high & KEY_MASK), low, high, firstIds, lastIds);
    }

    /** Writes the first entry of a set, whose old content replaces the second. */
    private void push(int set, long low, long high, long firstIds, long lastIds) {
        System.arraycopy(entries, set, entries, set + ENTRY, ENTRY);
        entries[set] = low;
        entries[set + 1] = high;
        entries[set + 2] = firstIds;
        entries[set + 3] = lastIds;
    }

    private void grow() {
        long[] old = entries;
        setBits = Math.min(MAX_SET_BITS, setBits + 2);
        entries = new long[SET << setBits];
        storesUntilGrowth = 1 << (setBits - 1);
        for (int entry = old.length - ENTRY; entry >= 0; entry -= ENTRY) {
            if (old[entry + 1] != 0) {
                insert(old[entry], old[entry + 1], old[entry + 2], old[entry + 3]);
            }
        }
    }

    /** Elements beyond the text's IDs are packed too. They are never counted as output. */
    private static long pack(int[] ids, int at) {
        return (ids[at] & ID_MASK)
                | ((long) (ids[at + 1] & ID_MASK) << ID_BITS)
                | ((long) (ids[at + 2] & ID_MASK) << (2 * ID_BITS));
    }

    private static void unpack(long packed, int[] ids, int at) {
        ids[at] = (int) packed & ID_MASK;
        ids[at + 1] = (int) (packed >>> ID_BITS) & ID_MASK;
        ids[at + 2] = (int) (packed >>> (2 * ID_BITS));
    }
}
