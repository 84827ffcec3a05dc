package org.steelworks.gpu.plan;

import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * Bytes that one worker needs on a device with memory of its own, by part; its libraries and what its allocator cannot fill come
 * on top.
 *
 * @param weights what forward and backward read, and those that the run began with where each step compares with them
 * @param gradients the leaf in work and the partial sums of the leaf tree
 * @param activations of one micro-batch, at their peak, or keys and values of the answers that the model writes
 */
public record DevicePlan(long weights, long gradients, long activations) {
    private static final int FP32 = 4;

    /**
     * @param workers that share the leaves
     * @param length positions of a sequence
     * @param objective null for plain text
     * @param headChunkRows rows of logits that exist at a time
     */
    public static DevicePlan of(
            ParameterTable table,
            TrainSpec train,
            int workers,
            int length,
            ObjectiveSpec objective,
            int headChunkRows) {
        PassShape shape = PassShape.of(table.spec(), train, objective, length);
        long weights = PassShape.computeWeights(table, train) + shape.reference(table, train);
        long leaves = (train.leaves() + (long) workers - 1) / workers;
        long gradients = table.elements() * FP32 * (1 + MemoryPlan.partialSums(leaves));
        long activations = new ActivationPlan(table.spec(), train, shape, headChunkRows, false).peak();
        return new DevicePlan(weights, gradients, Math.max(activations, shape.answers(table.spec())));
    }

    /** All parts. */
    public long total() {
        return weights + gradients + activations;
    }
}
