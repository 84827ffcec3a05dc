package org.steelworks.core.run.machine;

import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.StepNotice;

/**
 * How a worker spends an average recent step, in seconds.
 *
 * @param exchanging the exchange of gradients and weights, and the update, as far as they do not overlap with computing
 * @param waiting the wait for slower workers, for data and for a reward program
 */
public record WorkerTime(String worker, int leaves, double computing, double exchanging, double waiting, boolean slow) {
    /** @param slowestNs the longest time per step in which any member computed or waited for its inputs */
    static WorkerTime of(WorkerId worker, int leaves, StepNotice.Computed report, long slowestNs, boolean slow) {
        long computingNs = report.effort().busyNs() / report.steps();
        long stepNs = Math.max(computingNs, report.stepNs() / report.steps());
        long allComputedNs = Math.min(slowestNs, stepNs);
        return new WorkerTime(
                worker.toString(),
                leaves,
                computingNs / 1e9,
                (stepNs - allComputedNs) / 1e9,
                (allComputedNs - computingNs) / 1e9,
                slow);
    }
}
