package org.steelworks.gpu.optim;

import java.util.List;
import java.util.function.IntFunction;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.Kernel;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceMemory;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * In-place AdamW with decoupled weight decay. The kernel's exact results depend on the tensor boundaries, so each call
 * covers exactly one {@link UpdatePlan.Range}, a bucket's contiguous range with equal settings. Device thread only.
 */
public final class AdamW implements Optimizer {

    private static final long MAX_EXACT_STEP = 1 << 24;

    private final TrainSpec.Optimizer optimizer;
    private final DeviceMemory memory;
    private final Kernel kernel;

    public AdamW(KernelLibrary library, TrainSpec.Optimizer optimizer) {
        this.optimizer = optimizer;
        this.memory = library.memory();
        this.kernel = library.kernel("adamw");
    }

    @Override
    public void update(int[] unit, IntFunction<BucketState> states, Step step, UpdatePlan plan) {
        for (int bucket : unit) {
            apply(states.apply(bucket), step, plan.ranges(bucket));
        }
    }

    /** The bytes that the kernel reads and writes for each element. */
    public static int trafficPerElement(Step step) {
        // It reads the weight, the gradient and both moments, and writes all but the gradient. Clipping copies that.
        return (step.clipFactor() == 1 ? 7 : 9) * Float.BYTES;
    }

    /** Updates weights and moments of one bucket. */
    public void apply(BucketState state, Step step, List<UpdatePlan.Range> ranges) {
        // The kernel counts steps in fp32. Beyond 2^24 the bias correction is 1 in fp64 for any usable beta.
        float stepCount = Math.min(step.appliedSteps() + 1, MAX_EXACT_STEP);
        for (UpdatePlan.Range range : ranges) {
            try (TensorScope scope = new TensorScope();
                    DeviceTensor stepTensor = memory.floats(stepCount);
                    DeviceTensor hyperparameters = memory.doubles(
                            step.learningRate() * range.lrScale(),
                            optimizer.beta1(),
                            optimizer.beta2(),
                            range.weightDecay(),
                            optimizer.eps(),
                            step.clipFactor())) {
                kernel.run(
                        range.view(state.weight(), memory, scope),
                        range.view(state.gradient(), memory, scope),
                        range.view(state.firstMoment(), memory, scope),
                        range.view(state.secondMoment(), memory, scope),
                        stepTensor,
                        hyperparameters);
            }
        }
    }
}
