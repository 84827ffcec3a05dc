package org.steelworks.text.bpe;

/**
 * The pairs of adjacent characters that some merge joins. No token spans any other pair, so a word can be cut there into
 * pieces that are merged separately. A Chinese phrase rarely repeats, but its pieces do. The set may contain extra
 * pairs, which only costs cuts. Characters are given as {@link Utf8#packed}. One thread fills the set, and afterwards any
 * thread may read it.
 */
final class Junctions {
    private static final int FILTER_BITS = 20;

    /** A single-hash Bloom filter of pairs of whole characters. */
    private final long[] characters = new long[1 << (FILTER_BITS - 6)];
    /** The two bytes that meet in each merge in which a token holds only part of a character. */
    private final long[] partialBytes = new long[1 << 10];
    /** The two bytes that meet in any merge. */
    private final long[] allBytes = new long[1 << 10];

    private Junctions() {}

    /** Collects the junctions of well-formed merges. */
    static Junctions of(MergeList merges, Alphabet alphabet) {
        Junctions junctions = new Junctions();
        TextPool texts = merges.texts();
        for (int rank = 0; rank < merges.size(); rank++) {
            int from = texts.start(rank);
            int space = from + merges.leftBytes(rank);
            // Text never has an empty token.
            if (from < space && space + 1 < texts.end(rank)) {
                alphabet.addJunction(texts.bytes(), from, space, texts.end(rank), junctions);
            }
        }
        return junctions;
    }

    /** Records a merge of tokens that end and begin with these characters. */
    void addCharacters(int left, int right) {
        set(characters, hash(left, right));
        set(allBytes, index((byte) (left >>> (8 * (Utf8.length((byte) left) - 1))), (byte) right));
    }

    /** Records a merge of tokens that end and begin with these bytes, whichever characters they belong to. */
    void addBytes(byte last, byte first) {
        set(partialBytes, index(last, first));
        set(allBytes, index(last, first));
    }

    /** Whether a merge may join a character that ends with one byte to a character that begins with the other. */
    boolean mayJoin(byte last, byte first) {
        return bit(allBytes, index(last, first)) != 0;
    }

    /**
     * Adds the pieces that end in the next 63 bytes of a word to a batch. The last piece ends with the word.
     *
     * @param from the start of the word, or the result of the previous call
     * @param to the end of the word
     * @return the offset at which to continue, or {@code to}
     */
    int cut(byte[] text, int from, int to, TextBatch pieces) {
        if (to - from <= WordCache.MAX_BYTES && text[to - 1] >= 0) {
            // Nearly all pairs of ASCII letters can merge, and a short word fits the cache as it is.
            pieces.cutAt(to);
            return to;
        }
        int stop = from + Math.min(Long.SIZE, to - from);
        int left = Utf8.packed(text, from);
        int last = from;
        int at = from + Utf8.length((byte) left);
        long cuts = 0;
        for (; at < stop; at += Utf8.length((byte) left)) {
            int right = Utf8.packed(text, at);
            long joins = bit(characters, hash(left, right)) | bit(partialBytes, index(text[at - 1], (byte) right));
            cuts |= (joins ^ 1) << (at - from);
            left = right;
            last = at;
        }
        pieces.cutAt(from, cuts);
        if (at < to) {
            return last;
        }
        pieces.cutAt(to);
        return to;
    }

    private static int hash(int left, int right) {
        return (int) ((left * 0x9E3779B97F4A7C15L + right * 0xC2B2AE3D27D4EB4FL) >>> (Long.SIZE - FILTER_BITS));
    }

    private static int index(byte last, byte first) {
        return ((last & 0xFF) << 8) | (first & 0xFF);
    }

    private static void set(long[] bits, int index) {
        bits[index >> 6] |= 1L << index;
    }

    private static long bit(long[] bits, int index) {
        return (bits[index >> 6] >>> index) & 1;
    }
}
