package org.steelworks.core.schedule;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.id.JobId;

/** An assignment of workers to jobs, and what it leaves of the cluster and of each owner's quota. */
final class Budget {
    private final Capacity capacity;
    private final Map<JobId, Integer> byJob = new HashMap<>();
    private final Map<String, Integer> byOwner = new HashMap<>();
    private final Map<DeviceKind, Integer> byKind = new LinkedHashMap<>();
    private int runs;

    Budget(Capacity capacity) {
        this.capacity = capacity;
    }

    /** Returns what the running jobs occupy now. */
    static Budget held(List<Demand> jobs, Capacity capacity) {
        Budget budget = new Budget(capacity);
        jobs.stream()
                .filter(job -> !job.waits())
                .forEach(job -> budget.set(job, job.run().held()));
        return budget;
    }

    Budget copy() {
        Budget copy = new Budget(capacity);
        copy.byJob.putAll(byJob);
        copy.byOwner.putAll(byOwner);
        copy.byKind.putAll(byKind);
        copy.runs = runs;
        return copy;
    }

    void set(Demand job, int count) {
        remove(job);
        byJob.put(job.job(), count);
        add(job, count, 1);
    }

    void remove(Demand job) {
        Integer count = byJob.remove(job.job());
        if (count != null) {
            add(job, -count, -1);
        }
    }

    private void add(Demand job, int count, int run) {
        byKind.merge(job.kind(), count, Integer::sum);
        runs += job.size().countsAsRun() ? run : 0;
        byOwner.merge(job.owner().name(), count, Integer::sum);
    }

    int of(Demand job) {
        return byJob.getOrDefault(job.job(), 0);
    }

    int ofOwner(Demand job) {
        return byOwner.getOrDefault(job.owner().name(), 0);
    }

    /** The free workers of the job's device kind. Negative if the cluster has lost workers. */
    int free(Demand job) {
        if (byKind.size() == 1 && byKind.containsKey(job.kind())) {
            return capacity.workers(job.kind()) - byKind.get(job.kind());
        }
        Matching matching = new Matching(capacity);
        byKind.forEach((kind, count) -> matching.add(kind).take(kind.equals(job.kind()) ? 0 : count));
        return matching.add(job.kind()).take(Integer.MAX_VALUE) - byKind.getOrDefault(job.kind(), 0);
    }

    int quotaLeft(Demand job) {
        return job.owner().quota() == 0
                ? Integer.MAX_VALUE
                : Math.max(0, job.owner().quota() - ofOwner(job));
    }

    /** How many more workers the job could get. */
    int room(Demand job) {
        return Math.max(0, Math.min(free(job), quotaLeft(job)));
    }

    boolean isAtRunLimit() {
        return runs >= capacity.maxRunning();
    }

    boolean admits(Demand job) {
        return !(job.size().countsAsRun() && isAtRunLimit()) && job.size().min() <= room(job);
    }
}
