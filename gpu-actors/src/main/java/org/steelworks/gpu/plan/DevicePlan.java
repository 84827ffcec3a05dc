package org.steelworks.gpu.plan;

import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * Bytes that one worker needs on a device with memory of its own, by part; its libraries and what its allocator cannot fill come
 * on top.
 *
 * @param weights what forward and backward read, and those that the run began with where each step compares with them
 * @param gradients the leaf in work, and the partial sums of the leaf tree unless they are on the host
 * @param activations of one micro-batch, at their peak, or keys and values of the answers that the model writes
 * @param sumsOnHost whether each leaf is copied to the host and added there; the bits are the same
 */
public record DevicePlan(long weights, long gradients, long activations, boolean sumsOnHost) {
    private static final int FP32 = 4;
    /** Partial sums stay on a device up to this share of its memory. The rest is for libraries, fragments and errors of the estimate. */
    private static final double MAX_SHARE = 0.8;

    /**
     * @param leaves that this worker computes in a step
     * @param length positions of a sequence
     * @param objective null for plain text
     * @param headChunkRows rows of logits that exist at a time
     * @param memory bytes that the device has for the run; 0 gives the least that a worker needs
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
        long weights = PassShape.computeWeights(table, train.precision()) + shape.reference(table, train);
        long activations = Math.max(
                new ActivationPlan(table.spec(), train, shape, headChunkRows, false).peak(),
                shape.answers(table.spec(), train));
        int element = train.reduceDtype().dtype().bytes();
        // a leaf is rounded on the device, one vector at a time
        long leaf = table.elements() * FP32 + (element < FP32 ? table.longestVector() * element : 0);
        long sums = table.elements() * element * MemoryPlan.partialSums(leaves);
        boolean onHost = leaves == 1 || weights + leaf + sums + activations > MAX_SHARE * memory;
        return new DevicePlan(weights, onHost ? leaf : leaf + sums, activations, onHost);
    }

    /** All parts. */
    public long total() {
        return weights + gradients + activations;
    }
}
