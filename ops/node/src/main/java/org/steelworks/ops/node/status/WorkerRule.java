package org.steelworks.ops.node.status;

import org.steelworks.core.id.WorkerId;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.node.status.WorkerView.State;

/**
 * Derives a worker's displayed status. The process state comes from the worker's node. Membership and generation come
 * only from the job, because a failed node's last report stays on the board until the node is removed.
 */
final class WorkerRule {
    private WorkerRule() {}

    /**
     * @param job the job that the worker reports, or null
     * @param reachable whether the worker's node answers
     */
    static WorkerView displayView(WorkerView worker, JobView job, boolean reachable) {
        boolean inRun = worker.state() == State.RUNNING || worker.state() == State.CATCHING_UP;
        JobView.Training run = job == null || !inRun ? null : job.training();
        if (run != null && run.members().contains(worker.id())) {
            String device = run.device() + ":" + WorkerId.parse(worker.id()).slot();
            return withStatus(worker, State.RUNNING, device, job.step(), job.generation());
        }
        boolean dropped = run != null
                && worker.generation() > 0
                && (worker.generation() < job.generation()
                        || (worker.generation() == job.generation()
                                && !run.members().isEmpty()));
        if (dropped || (!reachable && worker.state() != State.DRAINED && worker.state() != State.STOPPED)) {
            return withStatus(worker, State.LOST, worker.device(), 0, 0);
        }
        if (worker.state() == State.LOST) {
            return withStatus(worker, State.RESTARTING, worker.device(), 0, 0);
        }
        return run == null ? worker : withStatus(worker, State.CATCHING_UP, worker.device(), 0, 0);
    }

    private static WorkerView withStatus(WorkerView worker, State state, String device, long step, long generation) {
        return worker.with()
                .device(device)
                .state(state)
                .step(step)
                .generation(generation)
                .build();
    }
}
