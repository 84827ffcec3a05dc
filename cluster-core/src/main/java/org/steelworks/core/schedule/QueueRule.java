package org.steelworks.core.schedule;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * The policy {@code queue}. Jobs start by priority and then by age, and keep their workers. No job overtakes one that is
 * only waiting for free workers, but a job that is too large for the cluster does not block the queue.
 */
final class QueueRule {
    private QueueRule() {}

    static Grants decide(List<Demand> jobs, Capacity capacity) {
        List<Demand> ordered = jobs.stream().sorted(Demand.BY_PRIORITY_AND_AGE).toList();
        Budget budget = Budget.held(jobs, capacity);
        Grants grants = Grants.empty();
        Map<JobId, Reason> reasons = grants.reasons();
        Demand blocked = null;
        for (Demand job : ordered.stream().filter(Demand::waits).toList()) {
            int min = job.size().min();
            if (min > capacity.workers()) {
                reasons.put(job.job(), ReasonCode.CLUSTER_TOO_SMALL.of(min, capacity.workers()));
            } else if (budget.isAtRunLimit()) {
                reasons.put(job.job(), ReasonCode.TOO_MANY_RUNS.of(capacity.maxRunning()));
            } else if (min > budget.quotaLeft(job)) {
                reasons.put(
                        job.job(),
                        ReasonCode.TOKEN_LIMIT.of(
                                job.owner().name(), job.owner().quota()));
            } else if (blocked != null) {
                reasons.put(job.job(), ReasonCode.QUEUED_AFTER.of(blocked.job(), blocked.priority()));
            } else if (min > budget.room(job)) {
                blocked = job;
                reasons.put(job.job(), ReasonCode.WORKERS_BUSY.of(min, budget.room(job), capacity.workers()));
            } else {
                budget.set(job, Math.min(job.size().max(), budget.room(job)));
                grants.starts().add(new Grants.Start(job.job(), budget.of(job), Set.of()));
            }
        }
        boolean queueNeedsWorkers = ordered.stream()
                .anyMatch(job -> reasons.containsKey(job.job())
                        && job.size().min() > 0
                        && job.size().min() <= Math.min(capacity.workers(), budget.quotaLeft(job)));
        for (Demand job : ordered) {
            int extra = Math.min(budget.room(job), job.size().max() - job.granted());
            if (!queueNeedsWorkers && !job.waits() && !job.is(Demand.Phase.LEAVING) && extra > 0) {
                budget.set(job, job.granted() + extra);
                grants.resized().put(job.job(), budget.of(job));
            }
        }
        return grants;
    }
}
