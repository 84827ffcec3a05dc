package org.steelworks.ops.node.status;

import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Tracks the runs that skip many steps, beyond the end of their job. Confined to the board's thread. */
final class SkippingRuns {
    /** A run skips many steps if this many lie within {@link #WINDOW_STEPS}. */
    private static final int MANY_SKIPS = 3;

    private static final int WINDOW_STEPS = 100;

    private final Map<String, NavigableSet<Long>> lastSkipsByJob = new TreeMap<>();
    private final Map<String, RunEvent> skippingByJob = new TreeMap<>();

    void onEvent(RunEvent event) {
        if (event.type().equals("skipped")) {
            NavigableSet<Long> steps = lastSkipsByJob.computeIfAbsent(event.job(), job -> new TreeSet<>());
            steps.add(event.step());
            steps.removeIf(step -> step > event.step() || step <= event.step() - WINDOW_STEPS);
            if (steps.size() >= MANY_SKIPS) {
                skippingByJob.put(event.job(), event);
            }
        }
    }

    void forgetJob(String job) {
        lastSkipsByJob.remove(job);
        skippingByJob.remove(job);
    }

    List<RunEvent> current() {
        return List.copyOf(skippingByJob.values());
    }
}
