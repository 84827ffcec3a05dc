package org.steelworks.text.bpe;

import java.util.Arrays;
import org.agrona.collections.IntArrayList;

/**
 * Applies BPE merges to a long word in O(n log n) time, using a heap. The buffers are reused unless they have grown
 * large. Not thread-safe.
 */
final class HeapBpeMerger {
    private static final int RETAINED_CAPACITY = 1 << 12;
    private static final int END = -1;

    private final MergeTable merges;
    private int[] ids = new int[0];
    private int[] previous = new int[0];
    private int[] next = new int[0];
    /** The rank of the pair that starts at each position. Positions removed by a merge have no rank. */
    private int[] ranks = new int[0];

    /** A min-heap of packed (rank, position) entries. An entry is stale if its position now has another rank. */
    private long[] heap = new long[0];

    private int heapSize;

    HeapBpeMerger(MergeTable merges) {
        this.merges = merges;
    }

    /** Appends the token IDs of the word {@code text[from, to)}. */
    void encode(byte[] text, int from, int to, int[] byteIds, IntArrayList out) {
        int length = to - from;
        if (ids.length < length) {
            reserve(Math.max(length, RETAINED_CAPACITY));
        }
        heapSize = 0;
        for (int i = 0; i < length; i++) {
            ids[i] = byteIds[text[from + i] & 0xFF];
            previous[i] = i - 1;
            next[i] = i + 1 < length ? i + 1 : END;
            setRank(i, i + 1 < length ? merges.rank(text[from + i], text[from + i + 1]) : MergeTable.NONE);
        }
        while (heapSize > 0) {
            long lowest = pop();
            int at = (int) lowest;
            if (ranks[at] == (int) (lowest >>> Integer.SIZE)) {
                merge(at);
            }
        }
        for (int i = 0; i != END; i = next[i]) {
            out.addInt(ids[i]);
        }
        if (ids.length > RETAINED_CAPACITY) {
            reserve(RETAINED_CAPACITY);
        }
    }

    private void reserve(int length) {
        ids = new int[length];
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
