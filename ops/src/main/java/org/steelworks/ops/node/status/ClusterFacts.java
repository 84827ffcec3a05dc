package org.steelworks.ops.node.status;

import java.util.List;
import java.util.Map;
import org.steelworks.core.job.JobView;
import org.steelworks.core.node.ClusterView;
import org.steelworks.core.node.JoinRefusals;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.platform.machine.NodeFigures;

/**
 * What {@link AttentionRule} decides on.
 *
 * @param scheduler the last word of the job scheduler
 * @param refused nodes that the cluster does not let in
 * @param missing nodes that are not members although they never left
 * @param unreachableMs since when members are unreachable, by address
 * @param workerEnds by worker, ends of its process within {@link AttentionRule#RESTARTS_WITHIN_MS}
 * @param refusedWorkers whose workers runs go on without
 * @param slowWorkers that their runs wait for
 * @param mirrors those that fail, by job
 * @param runs by job
 */
record ClusterFacts(
        Scheduler scheduler,
        List<ClusterView.Member> members,
        List<KnownNode> missing,
        List<JoinRefusals.Refusal> refused,
        Map<String, Long> unreachableMs,
        List<NodeFigures> nodes,
        List<WorkerView> workers,
        Map<String, Integer> workerEnds,
        List<RefusedWorkers.Refused> refusedWorkers,
        List<SlowWorkers.Slow> slowWorkers,
        Map<String, FailingMirrors.Failure> mirrors,
        Iterable<JobView> jobs,
        Map<String, RunFacts> runs) {
    /**
     * What the job scheduler said last.
     *
     * @param heardMs when; the board's own start before the first word
     * @param accepting whether it takes changes
     * @param reason why not
     * @param sinceMs since when that is so
     */
    record Scheduler(long heardMs, String node, boolean accepting, Reason reason, long sinceMs) {}
}
