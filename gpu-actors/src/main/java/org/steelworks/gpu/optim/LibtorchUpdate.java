package org.steelworks.gpu.optim;

import java.nio.ByteBuffer;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.spec.MuonSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceMemory;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * The update of runs that are older than {@link ExactUpdate}. Its bits depend on the CPU, the thread count and the
 * boundaries of the tensors, so each kernel call covers exactly one range.
 */
final class LibtorchUpdate implements HostUpdate {

    private static final long MAX_EXACT_STEP = 1 << 24;

    private final KernelLibrary library;
    private final DeviceMemory memory;
    private final TrainSpec.Optimizer optimizer;
    private final WeightDowncast downcast;
    private ByteBuffer fp32Gradient = AlignedBuffers.allocate(0);

    LibtorchUpdate(KernelLibrary library, TrainSpec.Optimizer optimizer) {
        this.library = library;
        this.memory = library.memory();
        this.optimizer = optimizer;
        this.downcast = new WeightDowncast(library);
    }

    @Override
    public void adamW(Optimizer.BucketState state, UpdatePlan.Range range, Optimizer.Step step) {
        // The kernel counts steps in fp32. Beyond 2^24 the bias correction is 1 in fp64 for any usable beta.
        float stepCount = Math.min(step.appliedSteps() + 1, MAX_EXACT_STEP);
        try (TensorScope scope = new TensorScope()) {
            library.kernel("adamw")
                    .run(
                            range.view(state.weight(), memory, scope),
                            gradient(state, range, scope),
                            range.view(state.firstMoment(), memory, scope),
                            range.view(state.secondMoment(), memory, scope),
                            scope.own(memory.floats(stepCount)),
                            scope.own(memory.doubles(
                                    step.learningRate() * range.lrScale(),
                                    optimizer.beta1(),
                                    optimizer.beta2(),
                                    range.weightDecay(),
                                    optimizer.eps(),
                                    step.clipFactor())));
        }
        refreshBf16Weights(state, range);
    }

    @Override
    public DeviceTensor muonDirection(Optimizer.BucketState state, UpdatePlan.Range range, Optimizer.Step step) {
        MuonSpec spec = optimizer.muon();
        try (TensorScope scope = new TensorScope()) {
            return library.kernel("muon_direction")
                    .call(
                            gradient(state, range, scope),
                            range.view(state.firstMoment(), memory, scope),
                            scope.own(memory.doubles(spec.momentum(), spec.nesterov() ? 1 : 0, step.clipFactor())));
        }
    }

    @Override
    public void muonWeights(
            Optimizer.BucketState state,
            UpdatePlan.Range range,
            DeviceTensor update,
            int offset,
            double decay,
            double rate) {
        try (TensorScope scope = new TensorScope()) {
            library.kernel("muon_update")
                    .run(
                            range.view(state.weight(), memory, scope),
                            update,
                            scope.own(memory.doubles(decay, rate, offset)));
        }
        refreshBf16Weights(state, range);
    }

    /** Returns the range's gradient in fp32. A converted gradient is valid until the next call. */
    private DeviceTensor gradient(Optimizer.BucketState state, UpdatePlan.Range range, TensorScope scope) {
        if (!state.hasBf16Gradient()) {
            return range.view(state.gradient(), memory, scope);
        }
        if (!fp32Gradient.hasRemaining()) {
            fp32Gradient = AlignedBuffers.allocate(DType.F32, BucketPlan.MAX_ELEMENTS);
        }
        DeviceTensor converted = range.view(fp32Gradient, memory, scope);
        ByteBuffer source = range.slice(state.gradient(), DType.BF16);
        library.kernel("copy_into").run(converted, scope.own(library.view(source, DType.BF16, range.length())));
        return converted;
    }

    private void refreshBf16Weights(Optimizer.BucketState state, UpdatePlan.Range range) {
        if (state.hasBf16Weight()) {
            downcast.toBf16(range.slice(state.bf16Weight(), DType.BF16), range.slice(state.weight(), DType.F32));
        }
    }

    @Override
    public void close() {}
}
