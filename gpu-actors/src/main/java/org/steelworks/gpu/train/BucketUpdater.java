package org.steelworks.gpu.train;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntConsumer;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.HostTraffic;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.optim.AdamW;
import org.steelworks.gpu.optim.GradientUpcast;
import org.steelworks.gpu.optim.Optimizer;
import org.steelworks.gpu.optim.UpdatePlan;
import org.steelworks.gpu.optim.WeightDowncast;
import org.steelworks.gpu.reduce.ReducedGradient;
import org.steelworks.gpu.state.RunMemory;
import org.steelworks.gpu.state.SnapshotPins;

/** Applies decided steps to a worker's buckets in host memory. Only the thread that owns its kernels may call it. */
public final class BucketUpdater {
    private final RunMemory memory;
    private final SnapshotPins pins;
    private final Optimizer optimizer;
    private final UpdatePlan plan;
    private final GradientUpcast fp32Upcaster;
    private final WeightDowncast bf16Downcaster;

    /**
     * @param host the CPU kernels
     * @param compute the kernels of the run's device, which only Muon uses
     */
    public BucketUpdater(
            KernelLibrary host, KernelLibrary compute, TrainSpec train, RunMemory memory, SnapshotPins pins) {
        this.memory = memory;
        this.pins = pins;
        this.optimizer = Optimizer.of(host, compute, train);
        this.plan = UpdatePlan.of(memory.table(), memory.buckets(), train.optimizer());
        this.fp32Upcaster = new GradientUpcast(host, train.reduceDtype().dtype());
        this.bf16Downcaster = new WeightDowncast(host);
    }

    /**
     * Runs the optimizer on the given buckets in order, unless {@code decision} skips the step.
     *
     * @param buckets whole units
     * @param pass the name under which the update's traffic is reported
     * @param onBucketUpdated is called for each valid bucket as soon as its compute weights are ready
     * @return the buckets of the units whose reduced gradients were invalidated before they were fully read. Their
     *     state is undefined.
     */
    public BitSet apply(
            Decision decision,
            int[] buckets,
            ReducedGradient gradient,
            HostTraffic.Pass pass,
            IntConsumer onBucketUpdated)
            throws InterruptedException {
        BitSet invalidBuckets = new BitSet();
        if (!decision.apply()) {
            Arrays.stream(buckets).forEach(onBucketUpdated);
            return invalidBuckets;
        }
        Optimizer.Step step = new Optimizer.Step(
                decision.learningRate(), (float) decision.gradientScale(), decision.appliedSteps() - 1);
        for (int[] unit : memory.buckets().units().split(buckets)) {
            for (int bucket : unit) {
                pins.beforeUpdate(bucket);
            }
            optimizer.update(unit, bucket -> state(bucket, gradient), step, plan);
            Arrays.stream(unit).forEach(this::refreshBf16Weights);
            if (optimizer instanceof AdamW) {
                HostTraffic.count(pass, unit[0], trafficOf(unit[0], gradient, step));
            }
            boolean valid = Arrays.stream(unit).allMatch(gradient::isValid);
            Arrays.stream(unit).forEach(valid ? onBucketUpdated : invalidBuckets::set);
        }
        return invalidBuckets;
    }

    /** The bytes that the upcast, AdamW and the downcast of a bucket read and write. */
    private long trafficOf(int bucket, ReducedGradient gradient, Optimizer.Step step) {
        long elements = memory.buckets().bucket(bucket).length();
        long fp32Bytes = elements * Float.BYTES;
        long gradientBytes = gradient.bytes(bucket).remaining();
        return (gradientBytes < fp32Bytes ? gradientBytes + fp32Bytes : 0)
                + elements * AdamW.trafficPerElement(step)
                + (memory.hasBf16Copy(bucket)
                        ? fp32Bytes + memory.computeWeight(bucket).remaining()
                        : 0);
    }

    private Optimizer.BucketState state(int bucket, ReducedGradient gradient) {
        return new Optimizer.BucketState(
                memory.weight(bucket),
                fp32Upcaster.toFp32(gradient.bytes(bucket)),
                memory.firstMoment(bucket),
                memory.secondMoment(bucket));
    }

    /** Refreshes a bucket's bf16 compute weights from its master weights, if it has a separate copy. */
    void refreshBf16Weights(int bucket) {
        if (memory.hasBf16Copy(bucket)) {
            bf16Downcaster.toBf16(memory.computeWeight(bucket), memory.weight(bucket));
        }
    }

    /** See {@link Optimizer#probe}. */
    List<Digest128> probe(int count) {
        return optimizer.probe(plan, count);
    }
}
