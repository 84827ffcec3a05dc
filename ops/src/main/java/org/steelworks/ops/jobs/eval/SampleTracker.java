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

    /** Samples of a task that are still to be answered, one after another. */
    record Slice(String task, long from, long to) {}

    private final Deque<Slice> waiting = new ArrayDeque<>();
    private final Map<String, Slice> working = new HashMap<>();
    private final long total;
    private long done;

    /**
     * @param samples of each task
     * @param had whether a sample was answered before
     */
    SampleTracker(Map<String, Long> samples, BiPredicate<String, Long> had) {
        total = samples.values().stream().mapToLong(Long::longValue).sum();
        samples.forEach((task, count) -> {
            for (long at = 0; at < count; at += SLICE) {
                long end = Math.min(count, at + SLICE);
                long from = at;
                // a slice is answered in order
                while (from < end && had.test(task, from)) {
                    from++;
                }
                done += from - at;
                if (from < end) {
                    waiting.add(new Slice(task, from, end));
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
