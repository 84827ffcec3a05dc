package org.steelworks.ops.node.status;

import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.steelworks.core.reason.ReasonCode;

/**
 * Tracks the workers that runs found faulty, the runs that skip many steps, and audits that blamed nobody. All outlast
 * their job. Confined to the board's thread.
 */
final class NumericalFaults {
    /** A run skips many steps if this many lie within {@link #WINDOW_STEPS}. */
    private static final int MANY_SKIPS = 3;

    private static final int WINDOW_STEPS = 100;

    private final Map<String, RunEvent> faultyByWorker = new TreeMap<>();
    private final Map<String, NavigableSet<Long>> lastSkipsByJob = new TreeMap<>();
    private final Map<String, RunEvent> skippingByJob = new TreeMap<>();
    private final Map<String, RunEvent> disputeByJob = new TreeMap<>();

    void onEvent(RunEvent event) {
        if (event.type().equals("faulty")) {
            faultyByWorker.put(event.worker(), event);
            if (event.reason().is(ReasonCode.AUDIT_FAULTY)) {
                disputeByJob.remove(event.job());
            }
        } else if (event.type().equals("disputed")) {
            disputeByJob.put(event.job(), event);
        } else if (event.type().equals("skipped")) {
            NavigableSet<Long> steps = lastSkipsByJob.computeIfAbsent(event.job(), job -> new TreeSet<>());
            steps.add(event.step());
            steps.removeIf(step -> step > event.step() || step <= event.step() - WINDOW_STEPS);
            if (steps.size() >= MANY_SKIPS) {
                skippingByJob.put(event.job(), event);
            }
        }
    }

    /** Forgets a finding once the worker's exclusion is set or lifted, because the mark replaces it. */
    void onWorker(WorkerView before, WorkerView worker) {
        if (worker.exclusion() != null || (before != null && before.exclusion() != null)) {
            faultyByWorker.remove(worker.id());
        }
    }

    void forgetJob(String job) {
        lastSkipsByJob.remove(job);
        skippingByJob.remove(job);
        disputeByJob.remove(job);
    }

    Map<String, RunEvent> faultyWorkers() {
        return Map.copyOf(faultyByWorker);
    }

    List<RunEvent> skippingRuns() {
        return List.copyOf(skippingByJob.values());
    }

    List<RunEvent> disputedRuns() {
        return List.copyOf(disputeByJob.values());
    }
}
