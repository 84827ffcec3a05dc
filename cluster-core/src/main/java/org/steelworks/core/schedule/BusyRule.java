package org.steelworks.core.schedule;

import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToIntFunction;
import org.steelworks.core.device.BusyWorker;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Keeps a job off the workers whose GPU lacks the memory for it, and leaves those workers to other jobs. The rule splits
 * the pools for that: each pool's kind gets a mark for each job that has room there, and the job's kind asks for its mark.
 * The policies then need to know nothing about memory. Marks are never journalled.
 */
public final class BusyRule {
    private static final String MARK = "room-for.";
    private static final int MAX_NAMED_WORKERS = 3;

    private final List<BusyWorker> busy;
    private final Set<JobId> jobs = new HashSet<>();
    private final Map<String, Set<JobId>> jobsByWorker = new HashMap<>();
    private final Capacity capacity;

    /** @param whole counts the busy workers too */
    public BusyRule(Capacity whole, List<BusyWorker> busy) {
        this.busy = busy;
        Map<String, DeviceKind> kinds = new HashMap<>();
        for (BusyWorker entry : busy) {
            jobs.add(entry.job());
            jobsByWorker.computeIfAbsent(entry.worker(), key -> new HashSet<>()).add(entry.job());
            kinds.put(entry.worker(), entry.kind());
        }
        Map<DeviceKind, Integer> pools = new HashMap<>();
        whole.pools().forEach((kind, count) -> pools.put(marked(kind, jobs), count));
        kinds.forEach((worker, kind) -> {
            if (pools.getOrDefault(marked(kind, jobs), 0) > 0) {
                pools.merge(marked(kind, jobs), -1, Integer::sum);
                pools.merge(poolOf(worker, kind), 1, Integer::sum);
            }
        });
        this.capacity = new Capacity(pools, whole.maxRunning());
    }

    /** The split pools. */
    public Capacity capacity() {
        return capacity;
    }

    /** Returns the split pool of a worker with this kind. */
    public DeviceKind poolOf(String worker, DeviceKind kind) {
        Set<JobId> withRoom = new HashSet<>(jobs);
        withRoom.removeAll(jobsByWorker.getOrDefault(worker, Set.of()));
        return marked(kind, withRoom);
    }

    /** Confines each job to the split pools that have room for it. */
    public List<Demand> confine(List<Demand> demands) {
        return demands.stream()
                .map(job -> jobs.contains(job.job())
                        ? job.on(job.size().kinds().stream()
                                .map(kind -> kindOf(job.job(), kind))
                                .toList())
                        : job)
                .toList();
    }

    /** Returns the kinds that have enough workers with room for the job. */
    public List<DeviceKind> withRoom(JobId job, List<DeviceKind> kinds, int needed) {
        return kinds.stream()
                .filter(kind -> capacity.workers(kindOf(job, kind)) >= needed)
                .toList();
    }

    /**
     * Returns a running job that should wait in the queue, because the workers with room do not cover its need beside
     * that of the other running jobs. The policy admits it again only if they do.
     *
     * @param needed the workers without which a job cannot compute, or 0 if it has them
     */
    public Optional<JobId> crowdedOut(List<Demand> running, Policy policy, ToIntFunction<JobId> needed) {
        List<Demand> staying = confine(running).stream()
                .filter(job -> !job.is(Demand.Phase.LEAVING))
                .sorted(Demand.BY_PRIORITY_AND_AGE.reversed())
                .toList();
        Budget kept = new Budget(capacity);
        for (Demand job : staying) {
            kept.set(
                    job,
                    policy == Policy.QUEUE
                            ? job.granted()
                            : Math.min(job.granted(), job.size().min()));
        }
        return staying.stream()
                .filter(job -> affects(job.job()) && MinimumPlan.mayPause(job))
                .filter(job ->
                        kept.of(job) + kept.free(job) < Math.min(job.size().min(), needed.applyAsInt(job.job())))
                .map(Demand::job)
                .findFirst();
    }

    /** Whether a worker has room for the job. */
    public boolean hasRoom(String worker, JobId job) {
        return !jobsByWorker.getOrDefault(worker, Set.of()).contains(job);
    }

    /** Whether some worker is busy for the job. */
    public boolean affects(JobId job) {
        return jobs.contains(job);
    }

    /** Says that a job waits for its busy workers, and names the first of them. */
    public Reason waitReason(JobId job) {
        List<Reason> workers = busy.stream()
                .filter(entry -> entry.job().equals(job))
                .sorted(Comparator.comparing(BusyWorker::worker))
                .map(entry -> ReasonCode.NAMED.of(entry.worker(), entry.reason()))
                .toList();
        return ReasonCode.WAITS_FOR_GPU_MEMORY.of(
                workers.size(), Reason.combine(workers.subList(0, Math.min(MAX_NAMED_WORKERS, workers.size()))));
    }

    public static DeviceKind withoutMarks(DeviceKind kind) {
        Set<String> keys = new HashSet<>(kind.items().keySet());
        return keys.removeIf(key -> key.startsWith(MARK)) ? kind.only(keys) : kind;
    }

    private DeviceKind kindOf(JobId job, DeviceKind kind) {
        return affects(job) ? marked(kind, Set.of(job)) : kind;
    }

    private static DeviceKind marked(DeviceKind kind, Set<JobId> withRoom) {
        Map<String, String> marks = new HashMap<>();
        withRoom.forEach(job -> marks.put(MARK + job.value(), ""));
        return marks.isEmpty() ? kind : kind.with(new DeviceKind(marks));
    }
}
