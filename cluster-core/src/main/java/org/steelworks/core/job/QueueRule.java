package org.steelworks.core.job;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Who starts next, and why the others do not. Higher priority first, then in order of submission; nobody overtakes a job
 * that only waits for workers to become free, but a job that the cluster is too small for holds up nobody.
 */
final class QueueRule {
    private QueueRule() {}

    /**
     * A job that waits.
     *
     * @param minWorkers workers it needs to start, 0 where it needs no device
     * @param owner may be null
     */
    record Waiting(JobId job, int priority, long order, int minWorkers, int maxWorkers, JobOwner owner) {}

    /**
     * What there is to give.
     *
     * @param workers workers of the cluster
     * @param free those that no run has
     * @param running runs now
     * @param maxRunning runs allowed
     */
    record Capacity(int workers, int free, int running, int maxRunning) {}

    /** A job that starts now with so many workers. */
    record Grant(JobId job, int workers) {}

    /** Jobs to start, and for all the others a sentence. */
    record Decision(List<Grant> grants, Map<JobId, Reason> reasons) {}

    /** @param shares what owners have; grants are added */
    static Decision decide(List<Waiting> queue, Capacity capacity, Shares shares) {
        List<Waiting> ordered = new ArrayList<>(queue);
        ordered.sort(Comparator.comparingInt(Waiting::priority).reversed().thenComparingLong(Waiting::order));
        List<Grant> grants = new ArrayList<>();
        Map<JobId, Reason> reasons = new LinkedHashMap<>();
        int free = capacity.free();
        Waiting head = null;
        for (Waiting job : ordered) {
            if (job.minWorkers() > capacity.workers()) {
                reasons.put(job.job(), ReasonCode.CLUSTER_TOO_SMALL.of(job.minWorkers(), capacity.workers()));
            } else if (capacity.running() + grants.size() >= capacity.maxRunning()) {
                reasons.put(job.job(), ReasonCode.TOO_MANY_RUNS.of(capacity.maxRunning()));
            } else if (job.minWorkers() > shares.left(job.owner())) {
                reasons.put(
                        job.job(),
                        ReasonCode.TOKEN_LIMIT.of(
                                job.owner().name(), job.owner().workers()));
            } else if (head != null) {
                reasons.put(job.job(), ReasonCode.QUEUED_AFTER.of(head.job(), head.priority()));
            } else if (job.minWorkers() > free) {
                head = job;
                reasons.put(job.job(), ReasonCode.WORKERS_BUSY.of(job.minWorkers(), free, capacity.workers()));
            } else {
                int most = Math.min(free, shares.left(job.owner()));
                int workers = job.minWorkers() == 0 ? 0 : Math.min(job.maxWorkers(), most);
                shares.take(job.owner(), workers);
                grants.add(new Grant(job.job(), workers));
                free -= workers;
            }
        }
        return new Decision(grants, reasons);
    }

    /**
     * A run that could use more workers.
     *
     * @param workers that it has
     * @param owner may be null
     */
    record Running(JobId job, int priority, long order, int workers, int maxWorkers, JobOwner owner) {}

    /**
     * Who gets the workers that are free once nobody waits for any: runs in the order of their start in the queue, each up to
     * its maximum.
     *
     * @param decision about the queue
     * @param shares what owners have after it
     * @return the workers that each has then
     */
    static List<Grant> widen(
            List<Running> runs, Decision decision, List<Waiting> queue, Capacity capacity, Shares shares) {
        int free = capacity.free()
                - decision.grants().stream().mapToInt(Grant::workers).sum();
        boolean wanted = queue.stream()
                .anyMatch(job -> job.minWorkers() > 0
                        && job.minWorkers() <= capacity.workers()
                        && job.minWorkers() <= shares.left(job.owner())
                        && decision.reasons().containsKey(job.job()));
        List<Grant> grants = new ArrayList<>();
        if (wanted) {
            return grants;
        }
        List<Running> ordered = new ArrayList<>(runs);
        ordered.sort(Comparator.comparingInt(Running::priority).reversed().thenComparingLong(Running::order));
        for (Running run : ordered) {
            int more = Math.min(Math.min(free, shares.left(run.owner())), run.maxWorkers() - run.workers());
            if (more > 0) {
                shares.take(run.owner(), more);
                grants.add(new Grant(run.job(), run.workers() + more));
                free -= more;
            }
        }
        return grants;
    }
}
