package org.steelworks.core.simulation;

import java.util.EnumMap;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * The duration of each kind of device and disk operation in one simulation run. Durations are sampled log-uniformly.
 */
public final class SimDurations {
    enum Operation {
        COMPUTE,
        VALIDATE,
        REDUCE,
        APPLY,
        DIGEST,
        LOAD,
        COPY,
        SNAPSHOT,
        PUBLISH,
        RECORD,
        FIND_BASE
    }

    private static final long MS = 1_000_000L;
    private static final long SHORT_MS = 20;
    private static final long MAX_MS = 30 * 60_000;
    /** The approximate step time when all operations are short. */
    private static final long SHORT_STEP_NS = 200 * MS;

    private final Map<Operation, Long> durations = new EnumMap<>(Operation.class);
    private final boolean slow;

    /** @param slow if true, durations range from 1 ms to 30 minutes; otherwise from 1 ms to 20 ms */
    SimDurations(long seed, boolean slow) {
        this.slow = slow;
        SplittableRandom random = new SplittableRandom(~seed);
        for (Operation operation : Operation.values()) {
            durations.put(operation, (long) (Math.pow(slow ? MAX_MS : SHORT_MS, random.nextDouble()) * MS));
        }
    }

    long of(Operation operation) {
        return durations.get(operation);
    }

    /**
     * Returns the multiplier for the time between faults, so that faults hit every operation even when steps are slow.
     */
    public long faultIntervalScale() {
        return slow ? 1 + durations.values().stream().mapToLong(ns -> ns).sum() / SHORT_STEP_NS : 1;
    }
}
