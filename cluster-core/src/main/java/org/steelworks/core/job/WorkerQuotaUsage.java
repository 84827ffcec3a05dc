package org.steelworks.core.job;

import java.util.HashMap;
import java.util.Map;

/** Counts the workers in use per owner, to enforce quotas. A null owner has no quota. */
final class WorkerQuotaUsage {
    private final Map<String, Integer> usedByOwner = new HashMap<>();

    WorkerQuotaUsage add(JobOwner owner, int workers) {
        if (owner != null) {
            usedByOwner.merge(owner.name(), workers, Integer::sum);
        }
        return this;
    }

    /** Returns how many more workers the owner may use. */
    int remaining(JobOwner owner) {
        return owner == null || owner.workers() == 0
                ? Integer.MAX_VALUE
                : Math.max(0, owner.workers() - usedByOwner.getOrDefault(owner.name(), 0));
    }
}
