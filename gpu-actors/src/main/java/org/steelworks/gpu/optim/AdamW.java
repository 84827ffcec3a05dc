package org.steelworks.gpu.optim;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.Kernel;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceMemory;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * In-place AdamW with decoupled weight decay. The kernel's exact results depend on the tensor boundaries, so each call
 * covers exactly one {@link UpdatePlan.Range}, a bucket's contiguous range with a single weight decay. Device thread only.
 */
public final class AdamW {
    /**
     * A bucket's optimizer buffers. Each is a direct little-endian fp32 buffer of the bucket's length.
     *
     * @param weight the master weights
     * @param gradient the reduced gradient before clipping, which is only read
     * @param firstMoment Adam's first moment ({@code exp_avg})
     * @param secondMoment Adam's second moment ({@code exp_avg_sq})
     */
    public record BucketState(
            ByteBuffer weight, ByteBuffer gradient, ByteBuffer firstMoment, ByteBuffer secondMoment) {}

    /**
     * The parameters of one optimizer step.
     *
     * @param learningRate the step's learning rate
     * @param clipFactor scales the gradient in fp32 before the update
     * @param appliedSteps the number of earlier updates. The bias correction uses this value plus one.
     */
    public record Step(double learningRate, float clipFactor, long appliedSteps) {}

    private static final long MAX_EXACT_STEP = 1 << 24;

    private final TrainSpec.Optimizer optimizer;
    private final DeviceMemory memory;
    private final Kernel kernel;

    public AdamW(KernelLibrary library, TrainSpec.Optimizer optimizer) {
        this.optimizer = optimizer;
        this.memory = library.memory();
        this.kernel = library.kernel("adamw");
    }

    /** Updates weights and moments of one bucket. */
    public void apply(BucketState state, Step step, List<UpdatePlan.Range> ranges) {
        // The kernel counts steps in fp32. Beyond 2^24 the bias correction is 1 in fp64 for any usable beta.
        float stepCount = Math.min(step.appliedSteps + 1, MAX_EXACT_STEP);
        for (UpdatePlan.Range range : ranges) {
            try (TensorScope scope = new TensorScope();
                    DeviceTensor stepTensor = memory.floats(stepCount);
                    DeviceTensor hyperparameters = memory.doubles(
                            step.learningRate,
                            optimizer.beta1(),
                            optimizer.beta2(),
                            range.weightDecay(),
                            optimizer.eps(),
                            step.clipFactor)) {
                kernel.run(
                        view(state.weight, range, scope),
                        view(state.gradient, range, scope),
                        view(state.firstMoment, range, scope),
                        view(state.secondMoment, range, scope),
                        stepTensor,
                        hyperparameters);
            }
        }
    }

    private DeviceTensor view(ByteBuffer bytes, UpdatePlan.Range range, TensorScope scope) {
        ByteBuffer slice = bytes.slice(bytes.position() + range.from() * Float.BYTES, range.length() * Float.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN);
        return scope.own(memory.view(slice, range.length()));
    }
}
