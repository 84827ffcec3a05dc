package org.steelworks.ops.jobs.eval;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;

/**
 * Tracks finished samples, and assigns the rest to processes. Slices are small, so that all processes finish at about
 * the same time.
 */
final class SampleTracker {
    private static final long MIN_SLICE_SIZE = 4;

    /**
     * The maximum number of batches in a text-generation slice. With more than one, continuous batching can refill the
     * slots of sequences that finish early.
     */
    private static final long MAX_BATCHES_PER_SLICE = 2;

    /** A small evaluation uses partial batches to keep up to this many processes busy. */
    private static final int TARGET_PROCESSES = 4;

    /** A range [from, to) of a task's unanswered samples. */
    record Slice(String task, long from, long to) {}

    private final Deque<Slice> unassigned = new ArrayDeque<>();
    private final Map<String, Slice> assigned = new HashMap<>();
    private final long total;
    private long done;

    /**
     * @param sampleCounts the sample count of each task
     * @param batchSizes the batch size of each task that has one
     * @param workers the job's maximum number of processes
     * @param isAnswered tests whether a sample is already answered
     */
    SampleTracker(
            Map<String, Long> sampleCounts,
            Map<String, Integer> batchSizes,
            int workers,
            BiPredicate<String, Long> isAnswered) {
        total = sampleCounts.values().stream().mapToLong(Long::longValue).sum();
        long samplesPerProcess =
                (total - 1) / (workers < 1 ? TARGET_PROCESSES : Math.min(workers, TARGET_PROCESSES)) + 1;
        sampleCounts.forEach((task, count) -> {
            long sliceSize = Math.max(
                    MIN_SLICE_SIZE,
                    Math.min(samplesPerProcess, MAX_BATCHES_PER_SLICE * batchSizes.getOrDefault(task, 1)));
            long from = 0;
            for (long index = 0; index < count; index++) {
                if (isAnswered.test(task, index)) {
                    done++;
                    from = index + 1;
                } else if (index + 1 == count || (index + 1) % sliceSize == 0 || isAnswered.test(task, index + 1)) {
                    unassigned.add(new Slice(task, from, index + 1));
                    from = index + 1;
                }
            }
        });
    }

    /** Assigns the next slice to a process. Returns empty if the process is busy or no slice is left. */
    Optional<Slice> assign(String process) {
        if (assigned.containsKey(process) || unassigned.isEmpty()) {
            return Optional.empty();
        }
        assigned.put(process, unassigned.poll());
        return outstanding(process);
    }

    /** The unanswered part of a process's slice. */
    Optional<Slice> outstanding(String process) {
        return Optional.ofNullable(assigned.get(process));
    }

    /** Records an answer and returns its task. Ignores a duplicate or out-of-order answer, and returns empty. */
    Optional<String> recordAnswer(String process, long sample) {
        Slice slice = assigned.get(process);
        if (slice == null || slice.from() != sample) {
            return Optional.empty();
        }
        done++;
        if (sample + 1 == slice.to()) {
            assigned.remove(process);
        } else {
            assigned.put(process, new Slice(slice.task(), sample + 1, slice.to()));
        }
        return Optional.of(slice.task());
    }

    /** Requeues the unanswered samples of a lost process. */
    void requeue(String process) {
        Slice slice = assigned.remove(process);
        if (slice != null) {
            unassigned.addFirst(slice);
        }
    }

    /** The number of unassigned slices. */
    int unassigned() {
        return unassigned.size();
    }

    long done() {
        return done;
    }

    long total() {
        return total;
    }
}
