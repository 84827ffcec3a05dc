package org.steelworks.text.bpe;

import java.util.Arrays;

/**
 * Applies BPE merges to a long piece with a heap, one window at a time. The time is linear and the memory is bounded.
 *
 * <p>A sequence of tokens is the encoding of its text exactly if each two neighbors are the encoding of theirs, in any
 * order of merges. So windows overlap: the next one starts at a token that lies a margin before the end of this one. If
 * it yields the same first token, all neighbors are valid and the result is exact. Otherwise the piece is encoded again
 * with a wider margin. The margin that suffices depends on the merges, and not on the length of the text.
 *
 * <p>Not thread-safe, because it holds scratch buffers.
 */
final class HeapBpeMerger {
    private static final int FIRST_MARGIN = 256;
    private static final int WINDOW_MARGINS = 16;
    private static final int RETAINED_CAPACITY = FIRST_MARGIN * WINDOW_MARGINS;
    private static final int END = -1;

    private final Alphabet alphabet;
    private final MergeTable merges;
    private int[] ids = new int[0];
    private int[] starts = new int[0];
    private int[] previous = new int[0];
    private int[] next = new int[0];
    /** The rank of the pair that starts at each position. Positions removed by a merge have no rank. */
    private int[] ranks = new int[0];

    /** A min-heap of packed (rank, position) entries. An entry is stale if its position now has another rank. */
    private long[] heap = new long[0];

    private int heapSize;

    HeapBpeMerger(Alphabet alphabet, MergeTable merges) {
        this.alphabet = alphabet;
        this.merges = merges;
    }

    /** Appends the token IDs of the non-empty piece {@code text[from, to)}. */
    void encode(byte[] text, int from, int to, IdBuffer out) {
        int first = out.size();
        for (long margin = FIRST_MARGIN; !encodeInWindows(text, from, to, margin, out); margin *= 4) {
            out.setSize(first);
        }
        if (ids.length > RETAINED_CAPACITY) {
            reserve(RETAINED_CAPACITY);
        }
    }

    /** Returns false if the margin is too narrow. The IDs that were appended are then invalid. */
    private boolean encodeInWindows(byte[] text, int from, int to, long margin, IdBuffer out) {
        int start = from;
        int expected = Vocabulary.NONE;
        while (true) {
            int end = (int) Math.min(to, start + margin * WINDOW_MARGINS);
            if (end < to) {
                end = alphabet.symbolStart(text, end);
            }
            mergeAll(text, start, end);
            if (expected != Vocabulary.NONE && ids[0] != expected) {
                return false;
            }
            int at = 0;
            for (; next[at] != END && (end == to || starts[next[at]] <= end - margin); at = next[at]) {
                out.add(ids[at]);
            }
            if (end == to) {
                out.add(ids[at]);
                return true;
            }
            if (starts[at] - start < margin) {
                return false;
            }
            start = starts[at];
            expected = ids[at];
        }
    }

    private void mergeAll(byte[] text, int from, int to) {
        if (ids.length < to - from) {
            reserve(Math.max(to - from, RETAINED_CAPACITY));
        }
        int count = alphabet.read(text, from, to, ids, starts);
        heapSize = 0;
        for (int i = 0; i < count; i++) {
            previous[i] = i - 1;
            next[i] = i + 1 < count ? i + 1 : END;
            setRank(i, i + 1 < count ? merges.rank(ids[i], ids[i + 1]) : MergeTable.NONE);
        }
        while (heapSize > 0) {
            long lowest = pop();
            int at = (int) lowest;
            if (ranks[at] == (int) (lowest >>> Integer.SIZE)) {
                merge(at);
            }
        }
    }

    private void reserve(int length) {
        ids = new int[length];
        starts = new int[length];
        previous = new int[length];
        next = new int[length];
        ranks = new int[length];
        heap = new long[length];
    }

    private void merge(int at) {
        int removed = next[at];
        ids[at] = merges.mergedTokenId(ranks[at]);
        ranks[removed] = MergeTable.NONE;
        next[at] = next[removed];
        if (next[at] != END) {
            previous[next[at]] = at;
        }
        setRank(at, next[at] == END ? MergeTable.NONE : merges.rank(ids[at], ids[next[at]]));
        int before = previous[at];
        if (before != END) {
            setRank(before, merges.rank(ids[before], ids[at]));
        }
    }

    private void setRank(int at, int rank) {
        ranks[at] = rank;
        if (rank != MergeTable.NONE) {
            push((long) rank << Integer.SIZE | at);
        }
    }

    private void push(long entry) {
        if (heapSize == heap.length) {
            heap = Arrays.copyOf(heap, heapSize + (heapSize >> 1));
        }
        int at = heapSize++;
        while (at > 0 && heap[(at - 1) >> 1] > entry) {
            heap[at] = heap[(at - 1) >> 1];
            at = (at - 1) >> 1;
        }
        heap[at] = entry;
    }

    private long pop() {
        long lowest = heap[0];
        long entry = heap[--heapSize];
        int at = 0;
        for (int child = 1; child < heapSize; child = 2 * at + 1) {
            if (child + 1 < heapSize && heap[child + 1] < heap[child]) {
                child++;
            }
            if (heap[child] >= entry) {
                break;
            }
            heap[at] = heap[child];
            at = child;
        }
        heap[at] = entry;
        return lowest;
    }
}
