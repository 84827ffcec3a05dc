package org.steelworks.data.clean.flow;

/**
 * Selects the documents with the smallest {@link TraceHash hashes} for tracing. {@link #isCandidate} is thread-safe.
 * {@link #offer} must not be called concurrently.
 */
final class TraceSample {
    /** A binary max-heap of the smallest hashes, or null if all documents are traced. */
    private final long[] heap;

    private int size;
    private volatile long maxCandidateHash = Long.MAX_VALUE;

    /** @param documents the sample size, at least 1, or {@link PrepareSpec#TRACE_ALL} */
    TraceSample(int documents) {
        heap = documents == PrepareSpec.TRACE_ALL ? null : new long[documents];
    }

    /** Whether the hash can still be in the sample. The answer is exact once all hashes have been offered. */
    boolean isCandidate(long hash) {
        return hash <= maxCandidateHash;
    }

    /** Offers a hash, and returns whether it is among the smallest so far. */
    boolean offer(long hash) {
        if (heap == null) {
            return true;
        }
        if (size < heap.length) {
            siftUp(hash);
        } else if (hash < heap[0]) {
            siftDown(hash);
        } else {
            return false;
        }
        if (size == heap.length) {
            maxCandidateHash = heap[0];
        }
        return true;
    }

    private void siftUp(long hash) {
        int index = size++;
        while (index > 0 && heap[(index - 1) / 2] < hash) {
            heap[index] = heap[(index - 1) / 2];
            index = (index - 1) / 2;
        }
        heap[index] = hash;
    }

    /** Replaces the largest hash and restores the heap order. */
    private void siftDown(long hash) {
        int index = 0;
        for (int child = 1; child < size; child = 2 * index + 1) {
            child += child + 1 < size && heap[child + 1] > heap[child] ? 1 : 0;
            if (heap[child] <= hash) {
                break;
            }
            heap[index] = heap[child];
            index = child;
        }
        heap[index] = hash;
    }
}
