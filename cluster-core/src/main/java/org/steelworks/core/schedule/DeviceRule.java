package org.steelworks.core.schedule;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntBiFunction;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.id.JobId;

/** Keeps a run off the workers that jobs of another kind need, such as a run on CPUs off the GPUs of other jobs. */
public final class DeviceRule {
    private DeviceRule() {}

    /**
     * Returns how many workers each job may hold in each pool of its kind. Workers stay where they are if they can.
     *
     * @param members how many workers a job has now in a pool
     */
    public static Map<JobId, Map<DeviceKind, Integer>> limits(
            List<Demand> running, Capacity capacity, ToIntBiFunction<JobId, DeviceKind> members) {
        List<DeviceKind> pools = List.copyOf(capacity.pools().keySet());
        Matching matching = new Matching(capacity);
        Map<Demand, Matching.Taker> takers = new LinkedHashMap<>();
        Map<Demand, Integer> missing = new HashMap<>();
        for (Demand job : running) {
            Matching.Taker taker = matching.add(job.kind());
            int left = job.granted();
            for (int pool = 0; pool < pools.size(); pool++) {
                left -= taker.takeFree(pool, Math.min(left, members.applyAsInt(job.job(), pools.get(pool))));
            }
            takers.put(job, taker);
            missing.put(job, left);
        }
        takers.forEach((job, taker) -> missing.put(job, missing.get(job) - taker.take(missing.get(job))));
        List<Matching.Taker> granted = running.stream()
                .filter(job -> job.granted() > 0)
                .map(takers::get)
                .toList();
        dealSpares(granted, pools.size());

        Map<JobId, Map<DeviceKind, Integer>> limits = new HashMap<>();
        takers.forEach((job, taker) -> {
            boolean contested = granted.stream()
                    .anyMatch(other -> other.pools.intersects(taker.pools) && !other.pools.equals(taker.pools));
            Map<DeviceKind, Integer> own = new LinkedHashMap<>();
            // A lost worker may return to any pool.
            taker.pools.stream()
                    .forEach(pool -> own.put(
                            pools.get(pool),
                            contested || job.granted() == 0
                                    ? taker.taken[pool] + missing.get(job)
                                    : Integer.MAX_VALUE));
            limits.put(job.job(), own);
        });
        return limits;
    }

    private static void dealSpares(List<Matching.Taker> takers, int pools) {
        for (int pool = 0; pool < pools; pool++) {
            for (int dealt = 1; dealt > 0; ) {
                dealt = 0;
                for (Matching.Taker taker : takers) {
                    dealt += taker.takeFree(pool, 1);
                }
            }
        }
    }

    /** Whether the running jobs have been granted more workers of some kind than there are. */
    public static boolean hasLostWorkers(List<Demand> running, Capacity capacity) {
        Budget granted = new Budget(capacity);
        running.forEach(job -> granted.set(job, job.granted()));
        return running.stream().anyMatch(job -> granted.free(job) < 0);
    }

    /** Returns the kind of a job that has the most free workers. */
    public static DeviceKind freest(Demand job, List<Demand> running, Capacity capacity) {
        return job.onBestKind(Budget.held(running, capacity), new Budget(capacity))
                .kind();
    }
}
