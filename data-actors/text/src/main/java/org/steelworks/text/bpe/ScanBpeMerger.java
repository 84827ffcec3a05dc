package org.steelworks.text.bpe;

/**
 * Applies BPE merges to a short piece. It repeatedly scans for the lowest-ranked pair, leftmost on ties. Symbols stay in
 * place, and a bit mask tells which remain. Not thread-safe, because it holds scratch buffers.
 */
final class ScanBpeMerger {
    /** Up to this many bytes, a scan for each merge is faster than a heap. */
    static final int MAX_BYTES = Long.SIZE;

    /** The scan reads this many pairs at a time. */
    private static final int GROUP = 8;

    private static final int POSITION_BITS = 6;
    private static final int NO_PAIR = MergeTable.NONE << POSITION_BITS;

    private final Alphabet alphabet;
    private final MergeTable merges;
    private final int[] ids = new int[MAX_BYTES];
    private final int[] starts = new int[MAX_BYTES];
    /** The rank and position of the pair that starts at each position. The smallest value is the next merge. */
    private final int[] pairs = new int[MAX_BYTES];
    /** The token that each pair would become. It is read early, so that no merge waits for the memory. */
    private final int[] mergedIds = new int[MAX_BYTES];

    ScanBpeMerger(Alphabet alphabet, MergeTable merges) {
        this.alphabet = alphabet;
        this.merges = merges;
    }

    /** Appends the token IDs of the non-empty piece {@code text[from, to)}. */
    void encode(byte[] text, int from, int to, IdBuffer out) {
        int count = alphabet.read(text, from, to, ids, starts);
        boolean allBytes = count == to - from;
        for (int i = 0; i < count - 1; i++) {
            setRank(i, allBytes ? merges.rank(text[from + i], text[from + i + 1]) : merges.rank(ids[i], ids[i + 1]));
        }
        for (int i = count - 1; i < ((count + GROUP - 1) & -GROUP); i++) {
            pairs[i] = NO_PAIR;
        }
        long remaining = -1L >>> -count;
        for (int best = lowest(count - 1); best < NO_PAIR; best = lowest(count - 1)) {
            remaining = merge(best & (MAX_BYTES - 1), remaining);
        }
        for (; remaining != 0; remaining &= remaining - 1) {
            out.add(ids[Long.numberOfTrailingZeros(remaining)]);
        }
    }

    private int lowest(int count) {
        int best = NO_PAIR;
        for (int i = 0; i < count; i += GROUP) {
            int first = Math.min(Math.min(pairs[i], pairs[i + 1]), Math.min(pairs[i + 2], pairs[i + 3]));
            int second = Math.min(Math.min(pairs[i + 4], pairs[i + 5]), Math.min(pairs[i + 6], pairs[i + 7]));
            best = Math.min(best, Math.min(first, second));
        }
        return best;
    }

    /** Merges the symbol at a position with the next one, and returns the mask of the symbols that remain. */
    private long merge(int at, long remaining) {
        int merged = mergedIds[at];
        long before = remaining & ((1L << at) - 1);
        long after = remaining & (-2L << at);
        ids[at] = merged;
        pairs[Long.numberOfTrailingZeros(after)] = NO_PAIR;
        after &= after - 1;
        setRank(at, after == 0 ? MergeTable.NONE : merges.rank(merged, ids[Long.numberOfTrailingZeros(after)]));
        if (before != 0) {
            int previous = Long.SIZE - 1 - Long.numberOfLeadingZeros(before);
            setRank(previous, merges.rank(ids[previous], merged));
        }
        return before | (1L << at) | after;
    }

    private void setRank(int at, int rank) {
        pairs[at] = (rank << POSITION_BITS) | at;
        mergedIds[at] = merges.mergedTokenId(rank);
    }
}
