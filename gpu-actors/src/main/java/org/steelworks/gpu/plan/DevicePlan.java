package org.steelworks.gpu.plan;

import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * The device memory that one worker needs, in bytes. It excludes libraries and allocator fragmentation.
 *
 * @param weights the compute weights, plus the reference or frozen base model if there is one
 * @param teacher the teacher's weights, or 0 without a teacher
 * @param gradients the current leaf, plus the partial sums of the leaf tree unless they are on the host
 * @param activations the largest of a micro-batch's activations, the rollouts' KV caches and Muon's temporary memory
 * @param sumsOnHost whether each leaf is copied to the host and summed there. It does not affect the results.
 */
public record DevicePlan(long weights, long teacher, long gradients, long activations, boolean sumsOnHost) {
    private static final int FP32 = 4;
    /**
     * Partial sums stay on the device if the total fits this fraction of its memory. The rest covers libraries,
     * fragmentation and estimation error.
     */
    private static final double MAX_MEMORY_FRACTION = 0.8;

    /**
     * @param leaves the number of leaves that this worker computes per step
     * @param length the sequence length
     * @param objective null for pretraining
     * @param headChunkRows the number of logit rows materialized at a time
     * @param memory the device bytes available to the run, or 0 to get a worker's minimum need
     */
    public static DevicePlan of(
            ParameterTable table,
            TrainSpec train,
            int leaves,
            int length,
            ObjectiveSpec objective,
            int headChunkRows,
            long memory) {
        PassShape shape = PassShape.of(table.spec(), train, objective, length);
        long weights = PassShape.computeWeightBytes(table, train.precision()) + shape.referenceBytes(table, train);
        long teacher = DistillPlan.weightBytes(train);
        long activations = Math.max(
                new ActivationPlan(table.spec(), train, shape, headChunkRows, false).peakBytes(),
                shape.rolloutBytes(table.spec(), train));
        activations += PassShape.expansionBytes(table, train);
        activations = Math.max(activations, MuonPlan.of(table, train).deviceBytes());
        int elementBytes = train.reduceDtype().dtype().bytes();
        // Casting a leaf's gradient to bf16 on the device needs a buffer for one flat vector.
        long leafGradientBytes =
                table.elements() * FP32 + (elementBytes < FP32 ? table.maxVectorLength() * elementBytes : 0);
        long partialSumBytes = table.elements() * elementBytes * MemoryPlan.partialSums(leaves);
        boolean onHost = leaves == 1
                || weights + teacher + leafGradientBytes + partialSumBytes + activations > MAX_MEMORY_FRACTION * memory;
        return new DevicePlan(
                weights,
                teacher,
                onHost ? leafGradientBytes : leafGradientBytes + partialSumBytes,
                activations,
                onHost);
    }

    public long total() {
        return weights + teacher + gradients + activations;
    }
}
