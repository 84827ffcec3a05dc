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
 * Decides which queued jobs start, and why the others wait. Jobs are ordered by priority and then by submission. No job
 * overtakes one that is only waiting for free workers, but a job that is too large for the cluster does not block the
 * queue.
 */
final class QueueRule {
    private QueueRule() {}

    /**
     * A queued job.
     *
     * @param minWorkers the workers needed to start, or 0 if the job needs no device
     * @param owner may be null
     */
    record Waiting(JobId job, int priority, long order, int minWorkers, int maxWorkers, JobOwner owner) {}

    /**
     * The cluster's capacity.
     *
     * @param workers the total number of workers
     * @param freeWorkers the workers not assigned to a run
     * @param running the current number of runs
     * @param maxRunning the maximum number of runs
     */
    record Capacity(int workers, int freeWorkers, int running, int maxRunning) {}

    /** The number of workers granted to a job. */
    record Grant(JobId job, int workers) {}

    /** The jobs to start, and the reason why each other job waits. */
    record Decision(List<Grant> grants, Map<JobId, Reason> reasons) {}

    /** @param usageByOwner the workers in use per owner. New grants are added to it */
    static Decision decide(List<Waiting> queue, Capacity capacity, WorkerQuotaUsage usageByOwner) {
        List<Waiting> ordered = new ArrayList<>(queue);
        ordered.sort(Comparator.comparingInt(Waiting::priority).reversed().thenComparingLong(Waiting::order));
        List<Grant> grants = new ArrayList<>();
        Map<JobId, Reason> reasons = new LinkedHashMap<>();
        int freeWorkers = capacity.freeWorkers();
        Waiting firstBlockedJob = null;
        for (Waiting job : ordered) {
            if (job.minWorkers() > capacity.workers()) {
                reasons.put(job.job(), ReasonCode.CLUSTER_TOO_SMALL.of(job.minWorkers(), capacity.workers()));
            } else if (capacity.running() + grants.size() >= capacity.maxRunning()) {
                reasons.put(job.job(), ReasonCode.TOO_MANY_RUNS.of(capacity.maxRunning()));
            } else if (job.minWorkers() > usageByOwner.remaining(job.owner())) {
                reasons.put(
                        job.job(),
                        ReasonCode.TOKEN_LIMIT.of(
                                job.owner().name(), job.owner().workers()));
            } else if (firstBlockedJob != null) {
                reasons.put(job.job(), ReasonCode.QUEUED_AFTER.of(firstBlockedJob.job(), firstBlockedJob.priority()));
            } else if (job.minWorkers() > freeWorkers) {
                firstBlockedJob = job;
                reasons.put(job.job(), ReasonCode.WORKERS_BUSY.of(job.minWorkers(), freeWorkers, capacity.workers()));
            } else {
                int available = Math.min(freeWorkers, usageByOwner.remaining(job.owner()));
                int workers = job.minWorkers() == 0 ? 0 : Math.min(job.maxWorkers(), available);
                usageByOwner.add(job.owner(), workers);
                grants.add(new Grant(job.job(), workers));
                freeWorkers -= workers;
            }
        }
        return new Decision(grants, reasons);
    }

    /**
     * A run that could use more workers.
     *
     * @param workers its current number of workers
     * @param owner may be null
     */
    record Running(JobId job, int priority, long order, int workers, int maxWorkers, JobOwner owner) {}

    /**
     * Gives free workers to running jobs if no queued job is waiting for them. Runs are served in queue order, each up
     * to its maximum.
     *
     * @param decision the result of {@link #decide}
     * @param usageByOwner the workers in use per owner after that decision
     * @return the new total for each run that grows
     */
    static List<Grant> scaleUp(
            List<Running> runs,
            Decision decision,
            List<Waiting> queue,
            Capacity capacity,
            WorkerQuotaUsage usageByOwner) {
        int freeWorkers = capacity.freeWorkers()
                - decision.grants().stream().mapToInt(Grant::workers).sum();
        boolean queueNeedsWorkers = queue.stream()
                .anyMatch(job -> job.minWorkers() > 0
                        && job.minWorkers() <= capacity.workers()
                        && job.minWorkers() <= usageByOwner.remaining(job.owner())
                        && decision.reasons().containsKey(job.job()));
        List<Grant> grants = new ArrayList<>();
        if (queueNeedsWorkers) {
            return grants;
        }
        List<Running> ordered = new ArrayList<>(runs);
        ordered.sort(Comparator.comparingInt(Running::priority).reversed().thenComparingLong(Running::order));
        for (Running run : ordered) {
            int extra = Math.min(
                    Math.min(freeWorkers, usageByOwner.remaining(run.owner())), run.maxWorkers() - run.workers());
            if (extra > 0) {
                usageByOwner.add(run.owner(), extra);
                grants.add(new Grant(run.job(), run.workers() + extra));
                freeWorkers -= extra;
            }
        }
        return grants;
    }
}
