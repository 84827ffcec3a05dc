package org.steelworks.data.clean.flow;

/**
 * Selects the documents with the smallest {@link TraceHash hashes} for tracing. {@link #mayTake} is thread-safe.
 * {@link #take} must not be called concurrently.
 */
final class TraceSample {
    /** A binary max-heap of the smallest hashes, or null if all documents are traced. */
    private final long[] least;

    private int size;
    private volatile long bound = Long.MAX_VALUE;

    /** @param documents the sample size, at least 1, or {@link PrepareSpec#ALL} */
    TraceSample(int documents) {
        least = documents == PrepareSpec.ALL ? null : new long[documents];
    }

    /** Whether the hash can still be in the sample. The answer is exact once all hashes have been offered. */
    boolean mayTake(long hash) {
        return hash <= bound;
    }

    /** Offers a hash, and returns whether it is among the smallest so far. */
    boolean take(long hash) {
        if (least == null) {
            return true;
        }
        if (size < least.length) {
            rise(hash);
        } else if (hash < least[0]) {
            sink(hash);
        } else {
            return false;
        }
        if (size == least.length) {
            bound = least[0];
        }
        return true;
    }

    private void rise(long hash) {
        int at = size++;
        while (at > 0 && least[(at - 1) / 2] < hash) {
            least[at] = least[(at - 1) / 2];
            at = (at - 1) / 2;
        }
        least[at] = hash;
    }

    /** Replaces the largest hash and restores the heap order. */
    private void sink(long hash) {
        int at = 0;
        for (int child = 1; child < size; child = 2 * at + 1) {
            child += child + 1 < size && least[child + 1] > least[child] ? 1 : 0;
            if (least[child] <= hash) {
                break;
            }
            least[at] = least[child];
            at = child;
        }
        least[at] = hash;
    }
}
