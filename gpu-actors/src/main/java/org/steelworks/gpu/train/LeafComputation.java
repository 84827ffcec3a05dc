package org.steelworks.gpu.train;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.step.AuditTask;
import org.steelworks.core.step.LeafSums;
import org.steelworks.core.tensor.Bfloat16;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.reduce.RootMemory;
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * Computes the gradients of a range of leaves and sums them in the order of the fixed reduction tree
 * ({@link LeafTree}). The results, called roots, are the sums of the largest subtrees within the range.
 *
 * <p>Leaves run in order, with at most one live partial sum per tree level. A subtree's last leaf is added one model
 * section (head, layer or embedding) at a time during its backward pass, so communication overlaps with computation.
 * Device thread only.
 */
public final class LeafComputation implements AutoCloseable {
    private final DeviceVectors weights;
    private final RootMemory roots;
    private final GradientPool pool;
    private final TrainSpec train;
    private final RunSetup setup;
    private final LeafTree tree;
    private final int sections;
    private final CausalLmLoss loss;
    private final LeafWork work;

    /**
     * @param pool the gradient buffers, which are closed with this object
     * @param weights the run's weights, which are reloaded section by section in each step
     * @param work computes the loss and gradient of a micro-batch
     */
    LeafComputation(GradientPool pool, DeviceVectors weights, RootMemory roots, RunSetup setup, LeafWork work) {
        this.weights = weights;
        this.roots = roots;
        this.pool = pool;
        this.train = setup.train();
        this.setup = setup;
        this.tree = new LeafTree(train.leaves());
        this.sections = ParameterTable.of(setup.model()).sections();
        this.loss = CausalLmLoss.of(train);
        this.work = work;
    }

    /** Preallocates the memory that every first step needs. */
    void reserve() {
        pool.reserve(train.leaves());
    }

    /**
     * Computes the leaves of {@code range} in order. Overwrites the previous step's local roots and reduced gradient.
     *
     * @param step the step number, starting at 1
     * @param tokens returns the concatenated samples of a leaf
     * @param listener is called before a section's weights are read, and after each section of a root is stored in
     *     {@link RootMemory}
     */
    public LeafSums run(
            long step, LeafRange range, IntFunction<int[]> tokens, BooleanSupplier cancelled, RootListener listener) {
        roots.dropLocal();
        pool.beginStep(range.size());
        weights.markStale();
        Pass pass = new Pass(work, step, range, tokens, cancelled, listener);
        for (int leaf = range.from(); leaf < range.to(); leaf++) {
            pass.leaf(leaf);
        }
        pool.endStep();
        return pass.sums();
    }

    /**
     * Like {@link #run}, but first computes the audit's ranges. Their leaves share one buffer and are not summed, so an
     * audit needs no additional gradient memory.
     *
     * @param digests receives the digest of {@code range}, followed by those of the audit's ranges
     */
    LeafSums runAudited(
            AuditTask audit,
            LeafRange range,
            IntFunction<int[]> tokens,
            BooleanSupplier cancelled,
            RootListener listener,
            List<Digest128> digests) {
        roots.dropLocal();
        pool.beginStep(range.size());
        weights.markStale();
        DeviceVectors gradient = pool.takeLeaf();
        Optional<LeafWork> substitute = work.auditSubstitute();
        List<LeafRange> ranges = new ArrayList<>(audit.ranges());
        if (substitute.isPresent()) {
            ranges.add(0, range);
        }
        try (GradientDigester digester = new GradientDigester(listener)) {
            for (LeafRange checked : ranges) {
                Pass pass = new Pass(substitute.orElse(work), audit.step(), checked, tokens, cancelled, listener);
                for (int leaf = checked.from(); leaf < checked.to(); leaf++) {
                    pass.compute(leaf, gradient, true, section -> digester.onLeafGradient(gradient, section));
                }
                digests.add(digester.finish(pass.sums()));
            }
            if (substitute.isPresent()) {
                return run(audit.step(), range, tokens, cancelled, listener);
            }
            LeafSums sums = run(audit.step(), range, tokens, cancelled, digester);
            digests.add(0, digester.finish(sums));
            return sums;
        }
    }

    /**
     * Computes the loss and gradient norm of one sample. Overwrites the previous step's local roots and reduced
     * gradient.
     *
     * @param sampleIndex the sample's index in the run
     */
    SampleScore score(GradientPass pass, long sampleIndex, int[] sample, float[] tokenLosses) {
        roots.dropLocal();
        pool.beginStep(1);
        DeviceVectors gradient = pool.takeLeaf();
        DeviceVectors sum = pool.sumFor(gradient);
        FlatVectors host = pool.hostBufferFor(sum);
        MicroBatchLoss result = pass.run(
                new long[] {sampleIndex},
                sample,
                weights,
                new GradientTarget(gradient, false, 1),
                section -> {
                    pool.move(gradient, sum, section, false);
                    sum.store(section, host);
                },
                () -> false);
        double gradSquaredNorm = 0;
        for (FlatVector vector : host.table().vectors()) {
            ByteBuffer values = host.bytes(vector.ordinal());
            boolean isBf16 = host.dtype(vector.ordinal()) == DType.BF16;
            for (int i = 0; i < vector.length(); i++) {
                double value = isBf16 ? Bfloat16.value(values.getShort()) : values.getFloat();
                gradSquaredNorm += value * value;
            }
        }
        long targets = Math.max(1, result.targetCount());
        double gradientScale = loss.normalize() == TrainSpec.Loss.Normalize.TOKEN ? 1.0 / targets : 1;
        return new SampleScore(result.sum() / targets, Math.sqrt(gradSquaredNorm) * gradientScale, tokenLosses);
    }

    /**
     * Computes a micro-batch without the samples that the run skips, which is equivalent to masking their targets.
     *
     * @param firstSampleIndex the index of its first sample
     */
    private MicroBatchLoss microBatch(
            LeafWork leafWork,
            long firstSampleIndex,
            int[] samples,
            GradientTarget target,
            SectionListener listener,
            BooleanSupplier cancelled) {
        long[] sampleIndices = trainedIndices(firstSampleIndex);
        if (sampleIndices.length == train.microBatch()) {
            return leafWork.run(sampleIndices, samples, weights, target, listener, cancelled);
        }
        if (sampleIndices.length == 0) {
            return skipMicroBatch(target, listener);
        }
        int length = setup.sampleLength();
        int[] keptSamples = new int[sampleIndices.length * length];
        for (int i = 0; i < sampleIndices.length; i++) {
            System.arraycopy(
                    samples, (int) (sampleIndices[i] - firstSampleIndex) * length, keptSamples, i * length, length);
        }
        MicroBatchLoss result = leafWork.run(sampleIndices, keptSamples, weights, target, listener, cancelled);
        return result.targetCount() == 0 ? new MicroBatchLoss(0, 0, 0, result.metricSums()) : result;
    }

    /** Returns the indices of a micro-batch's samples, without those that the run skips. */
    long[] trainedIndices(long firstSampleIndex) {
        return LongStream.range(firstSampleIndex, firstSampleIndex + train.microBatch())
                .filter(sampleIndex -> !train.skips(sampleIndex))
                .toArray();
    }

    /** Handles a fully skipped micro-batch. Calls the listener in the same order as a real pass. */
    private MicroBatchLoss skipMicroBatch(GradientTarget target, SectionListener listener) {
        IntStream.range(0, sections).forEach(listener::beforeForward);
        for (int section = sections - 1; section >= 0; section--) {
            if (!target.accumulate()) {
                target.gradBuffers().clear(section);
            }
            listener.onGradient(section);
        }
        return new MicroBatchLoss(0, 0, 0);
    }

    /** Forwards one micro-batch's section hooks. A leaf's gradient is complete only in its last micro-batch. */
    private record SectionHooks(IntConsumer onSectionStart, IntConsumer onSectionComplete) implements SectionListener {
        @Override
        public void onGradient(int section) {
            onSectionComplete.accept(section);
        }

        @Override
        public void beforeForward(int section) {
            onSectionStart.accept(section);
        }
    }

    private final class Pass {
        private final LeafWork leafWork;
        private final long step;
        private final LeafRange range;
        private final IntFunction<int[]> tokens;
        private final BooleanSupplier cancelled;
        private final RootListener listener;
        private final Set<LeafTree.Node> rangeRoots;
        private final double[] losses;
        private final long[] targets;
        private double[] metricsByLeaf = {};
        /** The partial sums waiting for their right sibling, deepest first. */
        private final Deque<DeviceVectors> pendingSums = new ArrayDeque<>();

        Pass(
                LeafWork leafWork,
                long step,
                LeafRange range,
                IntFunction<int[]> tokens,
                BooleanSupplier cancelled,
                RootListener listener) {
            this.leafWork = leafWork;
            this.step = step;
            this.range = range;
            this.tokens = tokens;
            this.cancelled = cancelled;
            this.listener = listener;
            this.rangeRoots = new HashSet<>(tree.roots(range));
            this.losses = new double[range.size()];
            this.targets = new long[range.size()];
        }

        LeafSums sums() {
            return new LeafSums(losses, targets, metricsByLeaf);
        }

        void leaf(int leaf) {
            DeviceVectors gradient = pool.takeLeaf();
            List<DeviceVectors> sums = new ArrayList<>();
            LeafTree.Node root = collectCompletedSums(leaf, sums);
            boolean accumulate = !sums.isEmpty();
            if (!accumulate) {
                sums.add(pool.sumFor(gradient));
            }
            DeviceVectors topSum = sums.get(sums.size() - 1);
            FlatVectors hostRoot = root == null ? null : pool.hostBufferFor(topSum);
            if (root != null) {
                roots.putLocal(root, hostRoot);
            } else {
                pendingSums.push(topSum);
            }
            compute(leaf, gradient, root != null || topSum.host() != null, section -> {
                listener.onLeafGradient(gradient, section);
                pool.move(gradient, sums.get(0), section, accumulate);
                for (int i = 1; i < sums.size(); i++) {
                    sums.get(i).add(sums.get(i - 1), section);
                }
                if (root != null) {
                    topSum.store(section, hostRoot);
                    listener.onRoot(root, section);
                }
            });
            if (accumulate) {
                pool.recycle(gradient);
            }
            sums.subList(0, sums.size() - 1).forEach(pool::recycle);
            if (root != null && topSum.host() == null) {
                // The device buffer can be reused, because the root is sent from its host copy.
                pool.recycle(topSum);
            }
        }

        /**
         * Walks up the tree and collects the waiting partial sums that a leaf completes.
         *
         * @param sums receives those sums, bottom-up
         * @return the root that the leaf completes, or null if its sum must wait for a right sibling
         */
        private LeafTree.Node collectCompletedSums(int leaf, List<DeviceVectors> sums) {
            LeafTree.Node node = new LeafTree.Node(0, leaf);
            while (!rangeRoots.contains(node)) {
                boolean isRightChild = (node.index() & 1) == 1;
                if (isRightChild) {
                    sums.add(pendingSums.pop());
                } else if (tree.sibling(node).first() < tree.leaves()) {
                    return null;
                }
                node = tree.parent(node);
            }
            return node;
        }

        private static double[] addInPlace(double[] sums, double[] addends) {
            for (int i = 0; i < addends.length; i++) {
                sums[i] += addends[i];
            }
            return sums;
        }

        private boolean areAllSamplesSkipped() {
            return LongStream.range((step - 1) * train.globalBatch(), step * train.globalBatch())
                    .allMatch(train::skips);
        }

        private void compute(int leaf, DeviceVectors gradient, boolean writesHost, IntConsumer onSectionComplete) {
            int[] leafTokens = tokens.apply(leaf);
            int microBatchTokens = train.microBatch() * setup.sampleLength();
            double lossScale = loss.microBatchScale(train.accumulate());
            double sum = 0;
            long targetCount = 0;
            double[] metrics = {};
            for (int i = 0; i < train.accumulate(); i++) {
                int[] microBatchSamples =
                        Arrays.copyOfRange(leafTokens, i * microBatchTokens, (i + 1) * microBatchTokens);
                boolean last = i == train.accumulate() - 1;
                // A GPU accumulates in its own memory.
                boolean reachesHost = writesHost && (last || gradient.host() != null);
                IntConsumer beforeForward = section -> {
                    listener.beforeForward(section);
                    // The backward pass starts in the last section.
                    if (reachesHost && section == sections - 1) {
                        listener.beforeHostGradients();
                    }
                };
                MicroBatchLoss result = microBatch(
                        leafWork,
                        (step - 1) * train.globalBatch()
                                + (long) leaf * train.leafSequences()
                                + (long) i * train.microBatch(),
                        microBatchSamples,
                        new GradientTarget(gradient, i > 0, lossScale),
                        new SectionHooks(beforeForward, last ? onSectionComplete : section -> {}),
                        cancelled);
                metrics = metrics.length == 0 ? result.metricSums().clone() : addInPlace(metrics, result.metricSums());
                sum += result.value();
                targetCount += result.targetCount();
            }
            losses[leaf - range.from()] = loss.leafLoss(sum, train.accumulate());
            // If all samples of the step are skipped, count one target to avoid a NaN mean.
            targets[leaf - range.from()] = leaf == 0 && areAllSamplesSkipped() ? 1 : targetCount;
            if (metrics.length > 0) {
                metricsByLeaf = metricsByLeaf.length == 0 ? new double[range.size() * metrics.length] : metricsByLeaf;
                System.arraycopy(metrics, 0, metricsByLeaf, (leaf - range.from()) * metrics.length, metrics.length);
            }
        }
    }

    /** Frees the device gradients. The last step's roots remain valid. */
    @Override
    public void close() {
        pool.close();
    }
}
