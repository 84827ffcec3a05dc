package org.steelworks.gpu.optim;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.IntFunction;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.spec.OptimizerName;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.state.RunMemory;
import org.steelworks.gpu.tensor.Placement;

/**
 * Updates master weights, their bf16 copy and the optimizer state in place, in host memory. Only the thread that owns
 * the kernels may call it.
 */
public final class Optimizer implements AutoCloseable {

    /**
     * A bucket's buffers. Each is direct and little-endian, and has the bucket's number of elements.
     *
     * @param weight the fp32 master weights
     * @param gradient the reduced gradient before clipping, in fp32 or bf16. It is only read.
     * @param firstMoment Adam's first moment ({@code exp_avg}), or Muon's momentum
     * @param secondMoment Adam's second moment ({@code exp_avg_sq})
     * @param bf16Weight the bf16 copy of the weights, or null if they have none
     */
    public record BucketState(
            ByteBuffer weight,
            ByteBuffer gradient,
            ByteBuffer firstMoment,
            ByteBuffer secondMoment,
            ByteBuffer bf16Weight) {

        /** The state of a bucket of a run. */
        public static BucketState of(RunMemory memory, int bucket, ByteBuffer gradient) {
            return new BucketState(
                    memory.weight(bucket),
                    gradient,
                    memory.firstMoment(bucket),
                    memory.secondMoment(bucket),
                    memory.hasBf16Copy(bucket) ? memory.computeWeight(bucket) : null);
        }

        boolean hasBf16Gradient() {
            return gradient.remaining() < weight.remaining();
        }

        boolean hasBf16Weight() {
            return bf16Weight != null;
        }
    }

    /**
     * The parameters of one optimizer step.
     *
     * @param learningRate the step's learning rate
     * @param clipFactor scales the gradient in fp32 before the update
     * @param appliedSteps the number of earlier updates. The bias correction uses this value plus one.
     */
    public record Step(double learningRate, float clipFactor, long appliedSteps) {}

    private final HostUpdate update;
    private final UpdateRule rule;

    /**
     * @param host the CPU kernels. The update uses their number of threads.
     * @param compute the kernels of the run's device, which may be {@code host}. Only Muon uses them.
     */
    public Optimizer(
            KernelLibrary host,
            KernelLibrary compute,
            TrainSpec.Optimizer spec,
            TrainSpec.Precision precision,
            Arithmetic arithmetic) {
        this.update = arithmetic.updatesExactly() ? new ExactUpdate(host, spec) : new LibtorchUpdate(host, spec);
        this.rule = switch (spec.name()) {
            case ADAMW -> new AdamW(update);
            case MUON -> new Muon(host, compute, update, spec.muon(), precision);
        };
        if (arithmetic.updatesExactly() && compute.memory().placement() == Placement.CUDA) {
            // A GPU waits for the update from the first step on.
            AdamWChoice.warmUp();
        }
    }

    /** Returns the top-level kernels that an optimizer adds to a run's fingerprint. */
    public static List<String> ownKernels(OptimizerName name) {
        return switch (name) {
            case ADAMW -> List.of();
            case MUON -> Muon.KERNELS;
        };
    }

    /**
     * Updates the buckets of one {@linkplain org.steelworks.core.bucket.UpdateUnits unit}. The result does not depend on
     * any other unit, because workers hold different ones.
     */
    public void update(int[] unit, IntFunction<BucketState> states, Step step, UpdatePlan plan) {
        rule.update(unit, states, step, plan);
    }

    /** Runs the optimizer's device code on {@code count} fixed inputs, and digests each result. Empty if it has none. */
    public List<Digest128> probe(UpdatePlan plan, int count) {
        return rule.probe(plan, count);
    }

    @Override
    public void close() {
        update.close();
    }
}
