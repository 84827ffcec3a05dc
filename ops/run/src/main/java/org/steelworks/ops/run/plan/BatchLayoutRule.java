package org.steelworks.ops.run.plan;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.steelworks.core.generation.Machines;
import org.steelworks.core.generation.RankPlan;

/**
 * Looks for a batch layout that sends fewer gradients between machines. A machine sends one partial sum for each
 * complete subtree in its range of leaves, so a range such as three leaves doubles its traffic. The planner may avoid
 * that with uneven ranges, which make the other workers wait.
 */
public final class BatchLayoutRule {
    /**
     * Values of {@code train.global_batch} and {@code train.accumulate}.
     *
     * @param partialSums the gradient sums that all machines together compute for the network in one step
     * @param maxMicroBatches the micro-batches of the busiest worker
     */
    public record Layout(int globalBatch, int accumulate, int leaves, int partialSums, int maxMicroBatches) {
        boolean isBetterThan(Layout other) {
            return partialSums < other.partialSums
                    || (partialSums == other.partialSums
                            && globalBatch == other.globalBatch
                            && maxMicroBatches < other.maxMicroBatches);
        }
    }

    /** A recipe's layout, and a better one. */
    public record Advice(Layout current, Layout better) {}

    private BatchLayoutRule() {}

    /** Prefers another {@code accumulate}, which keeps the batch. Otherwise it chooses the nearest suitable batch. */
    public static Optional<Advice> advise(int globalBatch, int microBatch, int accumulate, WorkerLayout workers) {
        int leaves = globalBatch / (microBatch * accumulate);
        if (workers.machines() < 2 || leaves < workers.workers()) {
            return Optional.empty();
        }
        Machines machines = Machines.even(workers.machines(), workers.workers());
        Layout current = layout(globalBatch, accumulate, leaves, machines);
        // With a power of two of leaves for each worker, the ranges are aligned as well as the machines allow.
        List<Integer> alignedLeaves = IntStream.iterate(
                        workers.workers(), count -> count < 2L * leaves, count -> 2 * count)
                .boxed()
                .sorted(Comparator.comparingInt(count -> Math.abs(count - leaves)))
                .toList();
        int microBatches = leaves * accumulate;
        return alignedLeaves.stream()
                .filter(count -> microBatches % count == 0)
                .findFirst()
                .map(count -> layout(globalBatch, microBatches / count, count, machines))
                .or(() -> Optional.of(withNearestBatch(microBatches, microBatch, machines)))
                .filter(better -> better.isBetterThan(current))
                .map(better -> new Advice(current, better));
    }

    private static Layout withNearestBatch(int microBatches, int microBatch, Machines machines) {
        int workers = machines.memberCount();
        int accumulate = Math.round((float) microBatches / workers);
        return layout(workers * accumulate * microBatch, accumulate, workers, machines);
    }

    private static Layout layout(int globalBatch, int accumulate, int leaves, Machines machines) {
        RankPlan ranks = RankPlan.of(leaves, machines);
        return new Layout(globalBatch, accumulate, leaves, ranks.machineRoots(), ranks.maxLeaves() * accumulate);
    }
}
