package org.steelworks.text.bpe;

import org.steelworks.text.EightBytes;

/**
 * A bounded cache of the token IDs of short texts. The key holds the text's bytes, length and kind, so a hit is always
 * exact. Each set has two entries, with the more recently used first. The table starts small and grows with use, so a
 * short command does not pay for it. Not thread-safe.
 *
 * <p>Most of the table lies outside the CPU's caches. So texts are looked up in batches, and {@link #prepare} reads all
 * their entries before any branch depends on one. These reads overlap.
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

    /** The kind of a text that is split into words or at added tokens, and then merged. */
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

    /** For each length, the bytes of a text in its first and second long. All longer texts share the last element. */
    private static final long[] LOW_MASKS = new long[MAX_BYTES + 2];

    private static final long[] HIGH_MASKS = new long[MAX_BYTES + 2];
    /** The length field for each length. That of a longer text has bits outside the key, so it matches no entry. */
    private static final long[] LENGTHS = new long[MAX_BYTES + 2];

    static {
        for (int length = 1; length <= MAX_BYTES; length++) {
            LOW_MASKS[length] = EightBytes.firstBytes(Math.min(length, Long.BYTES));
            HIGH_MASKS[length] = length > Long.BYTES ? EightBytes.firstBytes(length - Long.BYTES) : 0;
            LENGTHS[length] = (long) length << LENGTH_SHIFT;
        }
        LENGTHS[MAX_BYTES + 1] = ~KEY_MASK;
    }

    private int setBits = FIRST_SET_BITS;
    private long[] entries = new long[SET << setBits];
    private long stores;
    /** Keeps the compiler from removing the reads of {@link #prepare}. */
    @SuppressWarnings("UnusedVariable")
    private long sumOfReads;

    /** Computes the keys of a batch of non-empty ranges, and brings their entries into the CPU's cache. */
    void prepare(byte[] text, TextBatch batch) {
        int[] bounds = batch.bounds;
        int size = batch.size();
        for (int i = 0; i < size; i++) {
            int from = bounds[i];
            int length = Math.min(bounds[i + 1] - from, MAX_BYTES + 1);
            long low = EightBytes.padded(text, from) & LOW_MASKS[length];
            long high =
                    (EightBytes.padded(text, from + Long.BYTES) & HIGH_MASKS[length]) | LENGTHS[length] | batch.kind;
            batch.lows[i] = low;
            batch.highs[i] = high;
            batch.hashes[i] = hash(low, high);
        }
        sumOfReads = readEntries(batch.hashes, size);
    }

    /** A loop of its own is short, so the CPU has many of its reads in flight. An entry may span two cache lines. */
    private long readEntries(int[] hashes, int count) {
        long sum = 0;
        for (int i = 0; i < count; i++) {
            int set = set(hashes[i]);
            sum += entries[set] + entries[set + 2];
        }
        return sum;
    }

    /**
     * Appends the IDs of a prepared batch's ranges from index {@code first}, as long as each is the first entry of its set.
     *
     * @return the index of the range that is not, or the size of the batch
     */
    int appendHits(TextBatch batch, int first, IdBuffer out) {
        int[] ids = out.reserve(MAX_IDS * batch.size());
        int size = out.size();
        long[] table = entries;
        int end = batch.size();
        int i = first;
        for (; i < end; i++) {
            int set = set(batch.hashes[i]);
            long high = table[set + 1];
            long firstIds = table[set + 2];
            if (((table[set] ^ batch.lows[i]) | ((high & KEY_MASK) ^ batch.highs[i])) != 0) {
                break;
            }
            int count = (int) (high >>> COUNT_SHIFT);
            unpack(firstIds, ids, size);
            if (count > IDS_PER_LONG) {
                unpack(table[set + 3], ids, size + IDS_PER_LONG);
            }
            size += count;
        }
        out.setSize(size);
        return i;
    }

    /** If a range is the second entry of its set, swaps it with the first and returns true. */
    boolean promote(TextBatch batch, int index) {
        int set = set(batch.hashes[index]);
        int second = set + ENTRY;
        if (entries[second] != batch.lows[index] || (entries[second + 1] & KEY_MASK) != batch.highs[index]) {
            return false;
        }
        push(set, entries[second], entries[second + 1], entries[second + 2], entries[second + 3]);
        return true;
    }

    /** Caches the IDs from index {@code first} onward for a range that was not found, if they fit. */
    void store(TextBatch batch, int index, IdBuffer out, int first) {
        int count = out.size() - first;
        if ((batch.highs[index] & ~KEY_MASK) != 0 || count > MAX_IDS) {
            return;
        }
        int[] ids = out.reserve(MAX_IDS);
        long high = batch.highs[index] | ((long) count << COUNT_SHIFT);
        push(set(batch.hashes[index]), batch.lows[index], high, pack(ids, first), pack(ids, first + IDS_PER_LONG));
        if (++stores == 1L << setBits && setBits < MAX_SET_BITS) {
            grow();
        }
    }

    private void grow() {
        long[] old = entries;
        setBits = Math.min(MAX_SET_BITS, setBits + 2);
        entries = new long[SET << setBits];
        for (int entry = old.length - ENTRY; entry >= 0; entry -= ENTRY) {
            if (old[entry + 1] != 0) {
                int set = set(hash(old[entry], old[entry + 1] & KEY_MASK));
                push(set, old[entry], old[entry + 1], old[entry + 2], old[entry + 3]);
            }
        }
    }

    /** The size of the table in bytes. */
    long bytes() {
        return (long) Long.BYTES * entries.length;
    }

    private static int hash(long low, long high) {
        return (int) (((low ^ Long.rotateLeft(high * 0xC2B2AE3D27D4EB4FL, 32)) * 0x9E3779B97F4A7C15L) >>> 32);
    }

    private int set(int hash) {
        return SET * (hash >>> -setBits);
    }

    /** Writes the first entry of a set, whose old content replaces the second. */
    private void push(int set, long low, long high, long firstIds, long lastIds) {
        entries[set + ENTRY] = entries[set];
        entries[set + ENTRY + 1] = entries[set + 1];
        entries[set + ENTRY + 2] = entries[set + 2];
        entries[set + ENTRY + 3] = entries[set + 3];
        entries[set] = low;
        entries[set + 1] = high;
        entries[set + 2] = firstIds;
        entries[set + 3] = lastIds;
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
