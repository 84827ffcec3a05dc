package org.steelworks.ops.run.plan;

import org.steelworks.core.json.SnakeCase;

/**
 * Finds the smallest batch at which the network takes at most a tenth of a step. Only {@code train.accumulate} changes,
 * so the leaves and the traffic stay the same.
 */
public final class NetworkShareRule {
    public static final double SHARE = 0.1;

    /**
     * @param stepSeconds the step time with this batch
     * @param shareNow the network's share of a step with the recipe's batch
     */
    @SnakeCase
    public record Batch(long globalBatch, long accumulate, double stepSeconds, double shareNow) {}

    private NetworkShareRule() {}

    /**
     * @param stepSeconds the recipe's step time without the network
     * @param batchSeconds the part of it that grows with the batch
     * @param networkSeconds the time that the network adds
     */
    public static Batch advise(
            int globalBatch, int accumulate, double stepSeconds, double batchSeconds, double networkSeconds) {
        double fixedSeconds = stepSeconds - batchSeconds + networkSeconds;
        double roundSeconds = batchSeconds / accumulate;
        long rounds = (long) Math.max(1, Math.ceil((networkSeconds / SHARE - fixedSeconds) / roundSeconds));
        return new Batch(
                globalBatch / accumulate * rounds,
                rounds,
                fixedSeconds + rounds * roundSeconds,
                networkSeconds / (stepSeconds + networkSeconds));
    }
}
