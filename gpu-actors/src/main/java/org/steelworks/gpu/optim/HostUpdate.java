package org.steelworks.gpu.optim;

import org.steelworks.gpu.tensor.DeviceTensor;

/**
 * The element-wise arithmetic of the optimizers, on one range of a bucket in host memory. A method that changes weights
 * also refreshes their bf16 copy. Only the thread that owns the kernels may call it.
 */
interface HostUpdate extends AutoCloseable {

    /** Applies AdamW with decoupled weight decay. */
    void adamW(Optimizer.BucketState state, UpdatePlan.Range range, Optimizer.Step step);

    /** Updates Muon's momentum, and returns the direction to orthogonalize. The caller owns the tensor. */
    DeviceTensor muonDirection(Optimizer.BucketState state, UpdatePlan.Range range, Optimizer.Step step);

    /**
     * Computes weight = weight * decay - rate * update.
     *
     * @param offset the index of the range's first element in {@code update}
     */
    void muonWeights(
            Optimizer.BucketState state,
            UpdatePlan.Range range,
            DeviceTensor update,
            int offset,
            double decay,
            double rate);

    @Override
    void close();
}
