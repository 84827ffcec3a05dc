package org.steelworks.ops.node.status;

import org.steelworks.core.id.WorkerId;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.node.status.WorkerView.State;

/**
 * What is shown of a worker. Its node reports the process. Only the job says whether the worker is a member of the run, and in which
 * generation, because the last report of a node that has failed stays on the board until the node is removed.
 */
final class WorkerRule {
    private WorkerRule() {}

    /**
     * @param job the job that the worker reports, or null
     * @param reachable whether the worker's node answers
     */
    static WorkerView shown(WorkerView worker, JobView job, boolean reachable) {
        boolean inRun = worker.state() == State.RUNNING || worker.state() == State.CATCHING_UP;
        JobView.Training run = job == null || !inRun ? null : job.training();
        if (run != null && run.members().contains(worker.id())) {
            String device = run.device() + ":" + WorkerId.parse(worker.id()).slot();
            return with(worker, State.RUNNING, device, job.step(), job.generation());
        }
        boolean dropped = run != null
                && worker.generation() > 0
                && (worker.generation() < job.generation() || !run.members().isEmpty());
        if (dropped || (!reachable && worker.state() != State.DRAINED && worker.state() != State.STOPPED)) {
            return with(worker, State.LOST, worker.device(), 0, 0);
        }
        return run == null ? worker : with(worker, State.CATCHING_UP, worker.device(), 0, 0);
    }

    private static WorkerView with(WorkerView worker, State state, String device, long step, long generation) {
        return new WorkerView(
                worker.id(),
                worker.node(),
                worker.pid(),
                device,
                worker.job(),
                state,
                step,
                generation,
                worker.restarts(),
                worker.lastFailure(),
                worker.changedMs(),
                worker.progressMs());
    }
}
