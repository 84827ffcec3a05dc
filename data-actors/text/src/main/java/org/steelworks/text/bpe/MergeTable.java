package org.steelworks.text.bpe;

import java.util.Arrays;

/**
 * The rank and result of every BPE merge. Each pair occupies one 64-bit entry of an open-addressing hash table:
 *
 * <pre>
 * bit 63 .. 43  left id
 * bit 42 .. 22  right id
 * bit 21 ..  0  rank
 * </pre>
 *
 * Immutable and thread-safe.
 */
final class MergeTable {
    static final int ID_BITS = 21;

    private static final int RANK_BITS = 22;
    private static final int RANK_MASK = (1 << RANK_BITS) - 1;

    /** The rank of a pair that cannot be merged. It sorts after all real ranks. */
    static final int NONE = RANK_MASK;

    /** The exclusive limit on IDs. Neither an ID nor a rank may have all bits set, because that marks a free slot. */
    static final int MAX_IDS = (1 << ID_BITS) - 1;

    static final int MAX_MERGES = RANK_MASK;

    private static final long FREE = -1;
    private static final long HASH_MULTIPLIER = 0x9E3779B97F4A7C15L;

    /** The Bloom filter takes this many more bits of the hash than the table. */
    private static final int EXTRA_FILTER_BITS = 2;

    private final long[] entries;
    private final int shift;
    /** A single-hash Bloom filter of the mergeable pairs. Most lookups miss, and the filter fits in the CPU cache. */
    private final long[] bloomFilter;

    private final int[] mergedTokenId;
    /** Whether the merges produce consecutive IDs, as in most byte-level vocabularies. No lookup is needed then. */
    private boolean isConsecutive = true;
    /** The ranks of byte pairs, indexed by {@code 256 * left + right}. */
    private final int[] byteRanks = new int[1 << 16];

    private MergeTable(int size) {
        int capacity = Integer.highestOneBit(size + (size >> 1) + 8) << 1;
        entries = new long[capacity];
        Arrays.fill(entries, FREE);
        shift = Long.SIZE - Integer.numberOfTrailingZeros(capacity);
        bloomFilter = new long[capacity >> (6 - EXTRA_FILTER_BITS)];
        mergedTokenId = new int[size + 1];
    }

    /**
     * Builds the table.
     *
     * @throws IllegalArgumentException if either token of a merge, or their concatenation, is not in the vocabulary
     */
    static MergeTable of(MergeList merges, Vocabulary vocabulary, Alphabet alphabet) {
        MergeTable table = new MergeTable(merges.size());
        Pair pair = new Pair(merges, vocabulary);
        for (int rank = 0; rank < merges.size(); rank++) {
            if (!pair.read(rank)) {
                throw new IllegalArgumentException("merge " + (rank + 1) + ", '" + merges.text(rank)
                        + "', is not two tokens of the vocabulary which make a third");
            }
            table.put(pair.left, pair.right, rank);
            table.mergedTokenId[rank] = pair.mergedId;
            table.isConsecutive &= pair.mergedId == table.mergedTokenId[0] + rank;
        }
        for (int bytes = 0; bytes < table.byteRanks.length; bytes++) {
            int left = alphabet.byteId((byte) (bytes >> 8));
            int right = alphabet.byteId((byte) bytes);
            table.byteRanks[bytes] = left < 0 || right < 0 ? NONE : table.rank(left, right);
        }
        return table;
    }

    /** If a pair occurs twice, the later rank wins. */
    private void put(int left, int right, int rank) {
        long key = key(left, right);
        int bit = (int) ((key * HASH_MULTIPLIER) >>> (shift - EXTRA_FILTER_BITS));
        bloomFilter[bit >> 6] |= 1L << bit;
        int slot = (int) ((key * HASH_MULTIPLIER) >>> shift);
        while (entries[slot] != FREE && entries[slot] >>> RANK_BITS != key) {
            slot = slot + 1 & entries.length - 1;
        }
        entries[slot] = key << RANK_BITS | rank;
    }

    /** The rank of a pair of IDs, or {@link #NONE} if they cannot be merged. Lower ranks are merged first. */
    int rank(int left, int right) {
        long key = key(left, right);
        long hash = key * HASH_MULTIPLIER;
        int bit = (int) (hash >>> (shift - EXTRA_FILTER_BITS));
        if ((bloomFilter[bit >> 6] >>> bit & 1) == 0) {
            return NONE;
        }
        int slot = (int) (hash >>> shift);
        for (long entry = entries[slot]; entry != FREE; entry = entries[slot]) {
            if (entry >>> RANK_BITS == key) {
                return (int) entry & RANK_MASK;
            }
            slot = slot + 1 & entries.length - 1;
        }
        return NONE;
    }

    /** The rank of a pair of bytes. */
    int rank(byte left, byte right) {
        return byteRanks[(left & 0xFF) << 8 | (right & 0xFF)];
    }

    /** The token ID that the merge with this rank produces. For {@link #NONE}, the result has no meaning. */
    int mergedTokenId(int rank) {
        return isConsecutive ? mergedTokenId[0] + rank : mergedTokenId[Math.min(rank, mergedTokenId.length - 1)];
    }

    private static long key(int left, int right) {
        return (long) left << ID_BITS | right;
    }

    /** A reusable lookup of the token IDs of one merge. */
    private static final class Pair {
        private final MergeList merges;
        private final Vocabulary vocabulary;
        private byte[] joined = new byte[64];
        private int left;
        private int right;
        private int mergedId;

        Pair(MergeList merges, Vocabulary vocabulary) {
            this.merges = merges;
            this.vocabulary = vocabulary;
        }

        boolean read(int rank) {
            TextPool texts = merges.texts();
            byte[] bytes = texts.bytes();
            int start = texts.start(rank);
            int end = texts.end(rank);
            int space = start + merges.leftBytes(rank);
            if (space < start) {
                return false;
            }
            if (joined.length < end - start) {
                joined = new byte[2 * (end - start)];
            }
            System.arraycopy(bytes, start, joined, 0, space - start);
            System.arraycopy(bytes, space + 1, joined, space - start, end - space - 1);
            left = vocabulary.id(bytes, start, space);
            right = vocabulary.id(bytes, space + 1, end);
            mergedId = vocabulary.id(joined, 0, end - start - 1);
            return left >= 0 && right >= 0 && mergedId >= 0;
        }
    }
}
