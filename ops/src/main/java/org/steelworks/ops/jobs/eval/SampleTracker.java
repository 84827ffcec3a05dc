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
    private static final long SLICE = 4;

    /**
     * The maximum number of batches in a generation slice. With several, new questions can reuse the rows of short
     * answers.
     */
    private static final long BATCHES = 2;

    /** A small evaluation uses partial batches to keep up to this many processes busy. */
    private static final int SHARES = 4;

    /** A range [from, to) of a task's unanswered samples. */
    record Slice(String task, long from, long to) {}

    private final Deque<Slice> waiting = new ArrayDeque<>();
    private final Map<String, Slice> working = new HashMap<>();
    private final long total;
    private long done;

    /**
     * @param samples the sample count of each task
     * @param batches the batch size of each task that has one
     * @param workers the job's maximum number of processes
     * @param had tests whether a sample is already answered
     */
    SampleTracker(Map<String, Long> samples, Map<String, Integer> batches, int workers, BiPredicate<String, Long> had) {
        total = samples.values().stream().mapToLong(Long::longValue).sum();
        long share = (total - 1) / (workers < 1 ? SHARES : Math.min(workers, SHARES)) + 1;
        samples.forEach((task, count) -> {
            long size = Math.max(SLICE, Math.min(share, BATCHES * batches.getOrDefault(task, 1)));
            long from = 0;
            for (long at = 0; at < count; at++) {
                if (had.test(task, at)) {
                    done++;
                    from = at + 1;
                } else if (at + 1 == count || (at + 1) % size == 0 || had.test(task, at + 1)) {
                    waiting.add(new Slice(task, from, at + 1));
                    from = at + 1;
                }
            }
        });
    }

    /** Assigns the next slice to a process. Returns empty if the process is busy or no slice is left. */
    Optional<Slice> deal(String process) {
        if (working.containsKey(process) || waiting.isEmpty()) {
            return Optional.empty();
        }
        working.put(process, waiting.poll());
        return owed(process);
    }

    /** The unanswered part of a process's slice. */
    Optional<Slice> owed(String process) {
        return Optional.ofNullable(working.get(process));
    }

    /** Records an answer and returns its task. Ignores a duplicate or out-of-order answer, and returns empty. */
    Optional<String> answered(String process, long sample) {
        Slice slice = working.get(process);
        if (slice == null || slice.from() != sample) {
            return Optional.empty();
        }
        done++;
        if (sample + 1 == slice.to()) {
            working.remove(process);
        } else {
            working.put(process, new Slice(slice.task(), sample + 1, slice.to()));
        }
        return Optional.of(slice.task());
    }

    /** Requeues the unanswered samples of a lost process. */
    void lost(String process) {
        Slice slice = working.remove(process);
        if (slice != null) {
            waiting.addFirst(slice);
        }
    }

    /** The number of unassigned slices. */
    int waiting() {
        return waiting.size();
    }

    long done() {
        return done;
    }

    long total() {
        return total;
    }
}
