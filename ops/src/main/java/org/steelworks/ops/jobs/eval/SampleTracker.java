package org.steelworks.ops.jobs.eval;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;

/** Which samples are done, and which process has which of the others. Slices are few samples, so that all end together. */
final class SampleTracker {
    private static final long SLICE = 4;

    /** A slice of generated answers has up to this many batches, so that new questions fill the rows of short answers. */
    private static final long BATCHES = 2;

    /** A small evaluation gives up full batches to occupy up to this many processes. */
    private static final int SHARES = 4;

    /** Samples of a task that are still to be answered, one after another. */
    record Slice(String task, long from, long to) {}

    private final Deque<Slice> waiting = new ArrayDeque<>();
    private final Map<String, Slice> working = new HashMap<>();
    private final long total;
    private long done;

    /**
     * @param samples of each task
     * @param batches the batch size of each task that has one
     * @param workers the most processes that the job may have
     * @param had whether a sample was answered before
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

    /** Gives the next slice to a process; empty where it has one, or none waits. */
    Optional<Slice> deal(String process) {
        if (working.containsKey(process) || waiting.isEmpty()) {
            return Optional.empty();
        }
        working.put(process, waiting.poll());
        return owed(process);
    }

    /** What a process has not answered yet of its slice. */
    Optional<Slice> owed(String process) {
        return Optional.ofNullable(working.get(process));
    }

    /** Takes an answer in; the task where it is the next one that the process owes, else empty: it was lost or is known. */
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

    /** The process is gone: others answer what it owed. */
    void lost(String process) {
        Slice slice = working.remove(process);
        if (slice != null) {
            waiting.addFirst(slice);
        }
    }

    /** Slices that nobody has. */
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
