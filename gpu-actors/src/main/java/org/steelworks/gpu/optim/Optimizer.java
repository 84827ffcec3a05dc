package org.steelworks.gpu.optim;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.IntFunction;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.KernelLibrary;

/** Updates master weights and optimizer state in place, in host memory. Device thread only. */
public interface Optimizer {
    /**
     * A bucket's optimizer buffers. Each is a direct little-endian fp32 buffer of the bucket's length.
     *
     * @param weight the master weights
     * @param gradient the reduced gradient before clipping, which is only read
     * @param firstMoment Adam's first moment ({@code exp_avg}), or Muon's momentum
     * @param secondMoment Adam's second moment ({@code exp_avg_sq})
     */
    record BucketState(ByteBuffer weight, ByteBuffer gradient, ByteBuffer firstMoment, ByteBuffer secondMoment) {}

    /**
     * The parameters of one optimizer step.
     *
     * @param learningRate the step's learning rate
     * @param clipFactor scales the gradient in fp32 before the update
     * @param appliedSteps the number of earlier updates. The bias correction uses this value plus one.
     */
    record Step(double learningRate, float clipFactor, long appliedSteps) {}

    /**
     * Creates a run's optimizer.
     *
     * @param host the CPU kernels
     * @param compute the kernels of the run's device, which may be {@code host}
     */
    static Optimizer of(KernelLibrary host, KernelLibrary compute, TrainSpec train) {
        return switch (train.optimizer().name()) {
            case ADAMW -> new AdamW(host, train.optimizer());
            case MUON -> new Muon(host, compute, train.optimizer(), train.precision());
        };
    }

    /**
     * Updates the buckets of one {@linkplain org.steelworks.core.bucket.UpdateUnits unit}. The result must not depend on
     * any other unit, because workers hold different ones.
     *
     * @param states returns a bucket's buffers. The gradient is valid only until the next call.
     */
    void update(int[] unit, IntFunction<BucketState> states, Step step, UpdatePlan plan);

    /** Runs the optimizer's device code on {@code count} fixed inputs, and digests each result. Empty if it has none. */
    default List<Digest128> probe(UpdatePlan plan, int count) {
        return List.of();
    }
}
