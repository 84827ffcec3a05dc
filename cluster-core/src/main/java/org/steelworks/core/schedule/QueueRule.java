package org.steelworks.core.schedule;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * The policy {@code queue}. Jobs start by priority and then by age, and keep their workers. No job overtakes one that is
 * only waiting for free workers of the same kind, but a job that is too large for the cluster does not block the queue.
 */
final class QueueRule {
    private QueueRule() {}

    static Grants decide(List<Demand> jobs, Capacity capacity) {
        List<Demand> ordered = jobs.stream().sorted(Demand.BY_PRIORITY_AND_AGE).toList();
        Budget budget = Budget.held(jobs, capacity);
        Grants grants = Grants.empty();
        Map<JobId, Reason> reasons = grants.reasons();
        // A run that has moved to another kind has no grant.
        ordered.stream().filter(job -> job.granted() == 0).forEach(job -> grow(job, budget, grants));
        List<Demand> blockers = new ArrayList<>();
        for (Demand undecided : ordered.stream().filter(Demand::waits).toList()) {
            List<DeviceKind> open = undecided.size().kinds().stream()
                    .filter(kind -> capacity.workers(kind) >= undecided.size().min()
                            && blockers.stream().noneMatch(undecided.on(List.of(kind))::competesWith))
                    .toList();
            Demand job = (open.isEmpty() ? undecided : undecided.on(open)).onBestKind(budget, new Budget(capacity));
            Demand blocked =
                    blockers.stream().filter(job::competesWith).findFirst().orElse(null);
            int min = job.size().min();
            if (min > capacity.workers(job.kind())) {
                reasons.put(job.job(), MinimumPlan.tooSmall(job, capacity));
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
                blockers.add(undecided);
                reasons.put(job.job(), ReasonCode.WORKERS_BUSY.of(min, budget.room(job), capacity.workers(job.kind())));
            } else {
                budget.set(job, Math.min(job.size().max(), budget.room(job)));
                grants.starts().add(new Grants.Start(job.job(), budget.of(job), job.kind(), Set.of()));
            }
        }
        List<Demand> needWorkers = ordered.stream()
                .filter(job -> reasons.containsKey(job.job())
                        && job.size().min() > 0
                        && job.size().min() <= budget.quotaLeft(job)
                        && job.size().kinds().stream()
                                .anyMatch(kind -> job.size().min() <= capacity.workers(kind)))
                .toList();
        ordered.stream()
                .filter(job -> job.granted() > 0 && needWorkers.stream().noneMatch(job::competesWith))
                .forEach(job -> grow(job, budget, grants));
        return grants;
    }

    private static void grow(Demand job, Budget budget, Grants grants) {
        int extra = Math.min(budget.room(job), job.size().max() - job.granted());
        if (!job.waits() && !job.is(Demand.Phase.LEAVING) && extra > 0) {
            budget.set(job, job.granted() + extra);
            grants.resized().put(job.job(), budget.of(job));
        }
    }
}
