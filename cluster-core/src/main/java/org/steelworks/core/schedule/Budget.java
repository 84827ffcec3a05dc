package org.steelworks.core.schedule;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.id.JobId;

/** An assignment of workers to jobs, and what it leaves of the cluster and of each owner's quota. */
final class Budget {
    private final Capacity capacity;
    private final Map<JobId, Integer> byJob = new HashMap<>();
    private final Map<String, Integer> byOwner = new HashMap<>();
    private int workers;
    private int gpus;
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
        copy.workers = workers;
        copy.gpus = gpus;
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
        workers += count;
        gpus += job.size().gpu() ? count : 0;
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
        int free = capacity.workers() - workers;
        return job.size().gpu() ? Math.min(free, capacity.gpus() - gpus) : free;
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
