package org.steelworks.data.clean.duplicates;

import java.util.List;
import java.util.stream.IntStream;

/**
 * Tasks of the duplicate search that can run concurrently once all earlier stages are complete.
 *
 * @param group the index of the group of inputs that are deduplicated together
 * @param deduplicator the 0-based index within the group
 * @param size the number of tasks
 */
public record SearchStage(int group, int deduplicator, Step step, int size) {
    /** The kinds of stage, in execution order. */
    public enum Step {
        /** Copies the keys out of a range of signature files. */
        KEYS,
        /**
         * Sorts the documents by a subset of the signature keys, and writes one bucket for each group of documents with
         * an equal key.
         */
        SORT,
        /** Finds pairs of hashes within the Hamming distance limit, for a subset of the bit masks. */
        NEAR,
        /** Divides the buckets into partitions that have no document in common. */
        PARTITION,
        /** Compares the candidates of one partition. */
        VERIFY,
        /** Records which documents the deduplicator drops. */
        MARK
    }

    public List<SearchTask> tasks() {
        return IntStream.range(0, size)
                .mapToObj(number -> new SearchTask(this, number))
                .toList();
    }

    /** Whether this stage's files are still read after {@code completedStage}, which is this stage or a later one. */
    boolean isNeededAfter(SearchStage completedStage) {
        boolean marked = completedStage.step == Step.MARK
                || completedStage.group != group
                || completedStage.deduplicator != deduplicator;
        boolean partitioned = completedStage.step == Step.PARTITION || completedStage.step == Step.VERIFY;
        return step == Step.MARK || !(marked || (step == Step.SORT && partitioned));
    }
}
