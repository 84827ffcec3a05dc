package org.steelworks.text.merges;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.function.LongUnaryOperator;
import org.agrona.collections.IntArrayList;

/** A priority queue of merge candidates, most frequent first. Ties go to the smaller token IDs. */
final class PairQueue {
    private static final Comparator<Candidate> ORDER =
            Comparator.comparingLong(Candidate::count).reversed().thenComparingLong(Candidate::pair);

    /**
     * A merge candidate.
     *
     * @param pair the left ID in the high 32 bits and the right ID in the low 32
     * @param count the pair's frequency when it was queued
     * @param words the words in which the pair has appeared since it was last queued
     */
    record Candidate(long pair, long count, IntArrayList words) {
        int left() {
            return (int) (pair >>> 32);
        }

        int right() {
            return (int) pair;
        }
    }

    private final PriorityQueue<Candidate> queue = new PriorityQueue<>(ORDER);

    static long pair(int left, int right) {
        return (long) left << 32 | right;
    }

    void add(long pair, long count, IntArrayList words) {
        if (count > 0) {
            queue.add(new Candidate(pair, count, words));
        }
    }

    /** Removes the pair with the highest current count, or returns null if none is left. Stale entries are requeued. */
    Candidate next(LongUnaryOperator counts) {
        for (Candidate first = queue.poll(); first != null; first = queue.poll()) {
            long currentCount = counts.applyAsLong(first.pair());
            if (currentCount == first.count()) {
                return first;
            }
            add(first.pair(), currentCount, first.words());
        }
        return null;
    }
}
