package org.steelworks.gpu.plan;

import java.util.Locale;
import org.steelworks.core.generation.WorkerMemory;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * Checks whether a machine has enough memory for any worker of a run. It assumes the best case, with up to one worker
 * per leaf. On a rejected machine, the worker would be killed every time it joined.
 */
public final class MemoryRule {
    private static final double GIB = 1L << 30;

    private MemoryRule() {}

    /**
     * Returns the reason and remedy if the machine has too little memory, otherwise {@link Reason#NONE}.
     *
     * @param length the sequence length
     * @param objective null for pretraining
     * @param headChunkRows the number of logit rows materialized at a time
     * @param memory the machine's memory in bytes
     */
    public static Reason rejectionReason(
            ParameterTable table,
            TrainSpec train,
            int length,
            ObjectiveSpec objective,
            int headChunkRows,
            long memory) {
        long minBytes = Math.min(
                minimumBytes(MemoryPlan.of(table, train, 1, 1, length, objective, headChunkRows, false)),
                minimumBytes(MemoryPlan.of(table, train, train.leaves(), 1, length, objective, headChunkRows, false)));
        return minBytes <= memory ? Reason.NONE : ReasonCode.MEMORY_TOO_SMALL.of(gib(memory), gib(minBytes));
    }

    /**
     * Returns what a worker reports, so that the coordinator can choose leaf ranges that fit its machine.
     *
     * @param length the sequence length
     * @param objective null for pretraining
     * @param headChunkRows the number of logit rows materialized at a time
     * @param memory the machine's memory in bytes, or 0 if unknown
     * @param deviceBytes the GPU's free memory before the run allocates any. With 0, partial sums count as on the host
     */
    public static WorkerMemory workerMemory(
            ParameterTable table,
            TrainSpec train,
            int length,
            ObjectiveSpec objective,
            int headChunkRows,
            long memory,
            long deviceBytes) {
        MemoryPlan alone = MemoryPlan.of(table, train, 1, 1, length, objective, headChunkRows, false);
        boolean isCpu = train.device() == TrainSpec.Device.CPU;
        long elementBytes = train.reduceDtype().dtype().bytes();
        long gradientBytes = table.elements() * elementBytes;
        // In fp32 every worker has all weights, and those of its buckets are the master weights.
        long stateBytes =
                alone.moments() + (train.precision() == TrainSpec.Precision.BF16_MIXED ? alone.masterWeights() : 0);
        // A CPU computes the current leaf on the host. A GPU's leaf arrives through one staging vector.
        long leafBytes = isCpu ? table.elements() * Float.BYTES : table.maxVectorLength() * elementBytes;
        int maxDeviceLeaves = 0;
        for (int leaves = 2; !isCpu && maxDeviceLeaves < train.leaves(); leaves *= 2) {
            if (DevicePlan.of(table, train, leaves, length, objective, headChunkRows, deviceBytes)
                    .sumsOnHost()) {
                break;
            }
            maxDeviceLeaves = leaves;
        }
        return new WorkerMemory(
                memory,
                gradientBytes,
                alone.total() - alone.gradients() - alone.shared() - stateBytes + leafBytes,
                alone.shared(),
                stateBytes + gradientBytes,
                PassShape.computeWeightBytes(table, train.precision()),
                maxDeviceLeaves);
    }

    private static String gib(long bytes) {
        return String.format(Locale.ROOT, "%.1f", bytes / GIB);
    }

    /** Excludes the inbox, which may be another worker's memory, and fragmentation, which may not occur. */
    private static long minimumBytes(MemoryPlan plan) {
        return plan.total() - plan.receivedGradients() - plan.fragmentation();
    }
}
