package org.steelworks.ops.node.status;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.device.DeviceReport;
import org.steelworks.core.job.JobView;
import org.steelworks.core.node.ClusterView;
import org.steelworks.core.node.JoinRefusals;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.platform.machine.NodeFigures;

/**
 * The input of {@link AlertRule}.
 *
 * @param scheduler the job scheduler's latest report
 * @param refused the nodes that the cluster refuses to admit
 * @param missing the nodes that are not members although they never left
 * @param ephemeral the names of the ephemeral machines
 * @param unreachableSinceMs when each member became unreachable, by address
 * @param workerExits the number of process exits within {@link AlertRule#RESTART_WINDOW_MS}, by worker
 * @param refusedWorkers the nodes whose workers a run has excluded
 * @param slowWorkers the workers, links and feeds that slow down their runs
 * @param mirrors the failing mirrors, by job
 * @param devices the cluster's record of devices
 * @param skippingRuns the latest skipped step of each run that skips many
 * @param runs the observed history of each job, by id
 */
record ClusterFacts(
        Scheduler scheduler,
        ControlPlane control,
        List<ClusterView.Member> members,
        List<KnownNode> missing,
        Set<String> ephemeral,
        List<JoinRefusals.Refusal> refused,
        Map<String, Long> unreachableSinceMs,
        List<NodeFigures> nodes,
        List<WorkerView> workers,
        Map<String, Integer> workerExits,
        List<RefusedWorkers.Refused> refusedWorkers,
        List<SlowWorkers.Straggler> slowWorkers,
        Map<String, FailingMirrors.Failure> mirrors,
        DeviceReport devices,
        List<RunEvent> skippingRuns,
        Iterable<JobView> jobs,
        Map<String, RunFacts> runs) {
    /**
     * The job scheduler's latest report.
     *
     * @param receivedMs when it was received, or the board's start time before the first report
     * @param accepting whether the scheduler accepts changes
     * @param reason why it does not accept them
     * @param sinceMs when the scheduler entered this state
     */
    record Scheduler(long receivedMs, String node, boolean accepting, Reason reason, long sinceMs) {}
}
