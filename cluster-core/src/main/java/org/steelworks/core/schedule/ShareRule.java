package org.steelworks.core.schedule;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * The policy {@code share}. {@link MinimumPlan} assigns the minimums. The remaining workers go to the highest priority,
 * and evenly to the owners within it. A worker is granted only after its previous job has released it.
 */
final class ShareRule {
    private ShareRule() {}

    static Grants decide(List<Demand> all, Capacity capacity) {
        Grants grants = Grants.empty();
        MinimumPlan plan = new MinimumPlan(all, capacity, grants);
        List<Demand> jobs = plan.jobs();
        Budget fair = share(jobs, plan.minimums(), job -> job.size().max());
        Budget target = withHolds(jobs, plan.minimums());
        Budget now = Budget.held(all, capacity);
        List<Demand> releasing = all.stream()
                .filter(job -> !job.waits() && (now.of(job) > target.of(job) || !jobs.contains(job)))
                .toList();
        start(plan.queue(), now, target, JobNames.of(releasing), grants);
        for (Demand job : jobs.stream().filter(each -> !each.waits()).toList()) {
            List<Demand> others = jobs.stream()
                    .filter(other -> !other.equals(job) && target.of(other) > 0 && other.competesWith(job))
                    .toList();
            int workers = Math.min(target.of(job), now.of(job) + now.room(job));
            if (others.isEmpty()) {
                // The job keeps its grant for lost workers, so that they rejoin as soon as they return.
                int kept = Math.max(workers, Math.min(job.granted(), job.size().max()));
                workers = mustRunWith(workers, job, plan.queue()) ? workers : kept;
            } else if (workers < Math.min(job.size().max(), new Budget(capacity).room(job))) {
                grants.reasons().put(job.job(), ReasonCode.SHARES_WORKERS.of(workers, JobNames.of(others)));
            }
            if (workers != job.granted()) {
                now.set(job, Math.max(workers, now.of(job)));
                grants.resized().put(job.job(), workers);
            }
            if (job.is(Demand.Phase.HOLDING) && fair.of(job) != workers) {
                grants.deferred().add(job.job());
            }
            if (job.is(Demand.Phase.HOLDING) && fair.of(job) > workers) {
                grants.reasons().putIfAbsent(job.job(), ReasonCode.GROWS_SOON.of(workers));
            }
        }
        return grants;
    }

    /** A run that has not begun waits for its minimum, unless its grant is lower. It must not idle while others wait for it. */
    private static boolean mustRunWith(int workers, Demand job, List<MinimumPlan.Turn> queue) {
        return workers > 0
                && workers < job.size().min()
                && queue.stream()
                        .anyMatch(turn -> turn.standing() == MinimumPlan.Standing.BLOCKED
                                && turn.job().competesWith(job));
    }

    /** Shares the workers without changing the jobs that hold their grant, as far as the minimums allow that. */
    private static Budget withHolds(List<Demand> jobs, Budget budget) {
        for (Demand job : jobs) {
            int extra = Math.min(job.granted(), job.size().max()) - budget.of(job);
            if (job.is(Demand.Phase.HOLDING) && extra > 0 && extra <= budget.room(job)) {
                budget.set(job, budget.of(job) + extra);
            }
        }
        return share(
                jobs,
                budget,
                job -> job.is(Demand.Phase.HOLDING)
                        ? Math.min(job.granted(), job.size().max())
                        : job.size().max());
    }

    /** Hands out the free workers one by one. Among equals, a worker stays where it is. */
    private static Budget share(List<Demand> jobs, Budget budget, ToIntFunction<Demand> limit) {
        for (int priority : jobs.stream().map(Demand::priority).distinct().toList()) {
            List<Demand> tier = new ArrayList<>(
                    jobs.stream().filter(job -> job.priority() == priority).toList());
            Map<String, Integer> byOwner = new HashMap<>();
            tier.forEach(job -> byOwner.merge(job.owner().name(), budget.of(job), Integer::sum));
            Comparator<Demand> byNeed = Comparator.<Demand>comparingInt(
                            job -> byOwner.get(job.owner().name()))
                    .thenComparingInt(budget::of)
                    .thenComparing(job -> budget.of(job) >= job.granted())
                    .thenComparingLong(Demand::order);
            while (!tier.isEmpty()) {
                Demand next = Collections.min(tier, byNeed);
                if (budget.of(next) < limit.applyAsInt(next) && budget.room(next) > 0) {
                    budget.set(next, budget.of(next) + 1);
                    byOwner.merge(next.owner().name(), 1, Integer::sum);
                } else {
                    tier.remove(next);
                }
            }
        }
        return budget;
    }

    /** Starts the admitted jobs whose minimum is free, and reserves the minimum of the other admitted jobs. */
    private static void start(
            List<MinimumPlan.Turn> queue, Budget now, Budget target, Reason releasing, Grants grants) {
        List<MinimumPlan.Turn> waiting = new ArrayList<>();
        Map<Demand, Set<JobId>> starting = new LinkedHashMap<>();
        for (MinimumPlan.Turn turn : queue) {
            Demand job = turn.job();
            boolean admitted = turn.standing() == MinimumPlan.Standing.ADMITTED;
            List<Demand> ahead = admitted
                    ? waiting.stream()
                            .filter(earlier -> MinimumPlan.holdsUp(earlier, job))
                            .map(MinimumPlan.Turn::job)
                            .toList()
                    : List.of();
            if (admitted && now.admits(job) && (!job.exempt() || ahead.isEmpty())) {
                starting.put(
                        job,
                        ahead.stream()
                                .filter(other -> other.priority() == job.priority())
                                .map(Demand::job)
                                .collect(Collectors.toSet()));
            } else {
                waiting.add(turn);
                grants.reasons().putIfAbsent(job.job(), ReasonCode.ROOM_IS_MADE.of(releasing));
            }
            if (admitted) {
                now.set(job, job.size().min());
            }
        }
        starting.forEach((job, overtaken) -> {
            now.set(job, Math.min(target.of(job), now.of(job) + now.room(job)));
            grants.starts().add(new Grants.Start(job.job(), now.of(job), job.kind(), overtaken));
        });
        markFirst(waiting, grants);
    }

    /** Each priority has a first job for each device kind, so that a job that waits for GPUs leaves no other unprotected. */
    private static void markFirst(List<MinimumPlan.Turn> waiting, Grants grants) {
        record Line(int priority, List<DeviceKind> kinds) {}
        Set<Line> lines = new HashSet<>();
        for (MinimumPlan.Turn turn : waiting) {
            Demand job = turn.job();
            if (turn.standing() != MinimumPlan.Standing.INELIGIBLE
                    && lines.add(new Line(job.priority(), job.size().kinds()))
                    && job.place() == Demand.NO_PLACE) {
                grants.first().add(job.job());
            }
        }
    }
}
