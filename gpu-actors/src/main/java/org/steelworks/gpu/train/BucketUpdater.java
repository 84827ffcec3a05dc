package org.steelworks.gpu.train;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntConsumer;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.optim.Optimizer;
import org.steelworks.gpu.optim.UpdatePlan;
import org.steelworks.gpu.reduce.ReducedGradient;
import org.steelworks.gpu.state.RunMemory;
import org.steelworks.gpu.state.SnapshotPins;

/** Applies decided steps to a worker's buckets in host memory. Only the thread that owns its kernels may call it. */
public final class BucketUpdater implements AutoCloseable {
    private final RunMemory memory;
    private final SnapshotPins pins;
    private final Optimizer optimizer;
    private final UpdatePlan plan;

    /**
     * @param host the CPU kernels
     * @param compute the kernels of the run's device, which only Muon uses
     */
    public BucketUpdater(
            KernelLibrary host, KernelLibrary compute, RunSetup setup, RunMemory memory, SnapshotPins pins) {
        TrainSpec train = setup.train();
        this.memory = memory;
        this.pins = pins;
        this.optimizer = new Optimizer(host, compute, train.optimizer(), train.precision(), setup.arithmetic());
        this.plan = UpdatePlan.of(memory.table(), memory.buckets(), train.optimizer());
    }

    /**
     * Runs the optimizer on the given buckets in order, unless {@code decision} skips the step.
     *
     * @param buckets whole units
     * @param onBucketUpdated is called for each valid bucket as soon as its compute weights are ready
     * @return the buckets of the units whose reduced gradients were invalidated before they were fully read. Their
     *     state is undefined.
     */
    public BitSet apply(Decision decision, int[] buckets, ReducedGradient gradient, IntConsumer onBucketUpdated)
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
            optimizer.update(
                    unit, bucket -> Optimizer.BucketState.of(memory, bucket, gradient.bytes(bucket)), step, plan);
            boolean valid = Arrays.stream(unit).allMatch(gradient::isValid);
            Arrays.stream(unit).forEach(valid ? onBucketUpdated : invalidBuckets::set);
        }
        return invalidBuckets;
    }

    /** See {@link Optimizer#probe}. */
    List<Digest128> probe(int count) {
        return optimizer.probe(plan, count);
    }

    @Override
    public void close() {
        optimizer.close();
    }
}
