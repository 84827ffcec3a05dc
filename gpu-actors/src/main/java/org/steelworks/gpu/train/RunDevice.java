package org.steelworks.gpu.train;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.example.PairSample;
import org.steelworks.core.generation.AuditDigests;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reward.ReplyRecord;
import org.steelworks.core.reward.RewardFunction;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.step.AuditTask;
import org.steelworks.core.step.LeafSums;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.HostTraffic;
import org.steelworks.gpu.kernel.DeviceProgress;
import org.steelworks.gpu.kernel.GemmRate;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientSumTransfer;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.objective.TokenObjective;
import org.steelworks.gpu.optim.WeightDowncast;
import org.steelworks.gpu.plan.DevicePlan;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.gpu.plan.TrainingFit;
import org.steelworks.gpu.reduce.BucketReducer;
import org.steelworks.gpu.reduce.ReducedGradient;
import org.steelworks.gpu.reduce.ReducedMemory;
import org.steelworks.gpu.reduce.RootMemory;
import org.steelworks.gpu.state.MachineWeights;
import org.steelworks.gpu.state.RunMemory;
import org.steelworks.gpu.state.SnapshotPins;
import org.steelworks.gpu.state.StateSource;
import org.steelworks.gpu.tensor.CudaDriver;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.GpuProbe;
import org.steelworks.gpu.tensor.PinnedMemory;
import org.steelworks.gpu.tensor.Placement;

/**
 * A worker's compute state and operations for one run. All methods except the accessors must be called on the device
 * thread.
 */
public final class RunDevice implements AutoCloseable {
    /**
     * The maximum size of a checkpoint snapshot's copy-on-write pool, as a fraction of the training state. When it is
     * full, optimizer updates wait for the checkpoint write.
     */
    private static final double SNAPSHOT_POOL_FRACTION = 0.05;

    private final RunMemory memory;
    private final WeightDowncast bf16Downcaster;
    private final RootMemory roots;
    private final ReducedMemory reduced;
    private final SnapshotPins pins;
    private final SteelDecoder decoder;
    private final DeviceVectors weights;
    private final LeafComputation leaves;
    private final long initialFreeBytes;
    private final BucketReducer reducer;
    private final BucketUpdater updater;
    private final StateSource source;

    private final int validationSequences;

    /** The number of distinct samples in a validation that takes one mean over all batches, otherwise 0. */
    private final long weightedSamples;

    private final int ignoreIndex;
    /** Whether samples are fine-tuning rows that carry a loss mask, rather than plain pretraining blocks. */
    private final boolean hasLossMask;
    /** The run's initial weights if it needs a reference model or a LoRA base, otherwise null. */
    private final ReferenceWeights reference;
    /** Null unless the objective is DPO. */
    private DpoWork dpo;

    /** Null unless the objective is GRPO. */
    private GrpoWork grpo;

    /** Null unless the run has a teacher, like the next two. */
    private DistillWork distill;

    private SteelDecoder teacher;
    private ReferenceWeights teacherWeights;

    private final Rollouts rollouts;
    private final RewardFunction rewardFunction;
    private volatile AnswerListener listener = AnswerListener.NONE;

    private final CausalLmLoss validationLoss;
    private final PinnedMemory pinnedMemory;
    private final KernelLibrary compute;
    private final TrainSpec.Precision precision;
    private final RunKernels kernels;

    /** The machine's shared copy of the compute weights in this generation, or null. */
    private MachineWeights machineWeights;

    /**
     * Opens a run on the device named in its recipe. See {@link #RunDevice the constructor}.
     *
     * @param host the CPU kernels, which the caller closes
     * @throws DeviceMissingException if the device is missing or cannot compute this run
     */
    public static RunDevice open(
            KernelLibrary host,
            RunSetup setup,
            StateSource source,
            BufferSource gradients,
            RewardFunction rewardFunction) {
        if (setup.train().device() == TrainSpec.Device.CUDA) {
            requireGpuMemory(setup);
        }
        RunKernels kernels = RunKernels.open(host, setup);
        try {
            return new RunDevice(host, kernels, setup, source, gradients, rewardFunction);
        } catch (RuntimeException e) {
            kernels.close();
            throw e;
        }
    }

    /** The GPU memory that a worker of the run needs. Does not load libtorch. */
    public static TrainingFit gpuFit(RunSetup setup) {
        int chunkRows =
                SteelDecoder.headChunkRows(setup.model().vocabSize(), TrainSpec.Device.CUDA, setup.arithmetic());
        return new TrainingFit(
                ParameterTable.of(setup.model()), setup.train(), setup.sequenceLength(), setup.objective(), chunkRows);
    }

    private static void requireGpuMemory(RunSetup setup) {
        gpuFit(setup).rejectionReason(GpuProbe.require(), 0).ifPresent(reason -> {
            throw new DeviceMissingException(
                    reason + ". A run that has steps can only raise train.recompute_layers, by a resume or a fork");
        });
    }

    /**
     * Allocates the run's memory without loading any state.
     *
     * @param host the CPU kernels, for the optimizer and gradient conversion
     * @param compute the kernels for forward and backward passes, which may be {@code host}
     * @param gradients allocates the gradients sent to peers and the memory shared by a machine's workers
     * @param rewardFunction the reward function, which is closed with this object, or null if the run has no rewards
     */
    public RunDevice(
            KernelLibrary host,
            KernelLibrary compute,
            RunSetup setup,
            StateSource source,
            BufferSource gradients,
            RewardFunction rewardFunction) {
        this(host, RunKernels.of(compute, setup), setup, source, gradients, rewardFunction);
    }

    private RunDevice(
            KernelLibrary host,
            RunKernels kernels,
            RunSetup setup,
            StateSource source,
            BufferSource gradients,
            RewardFunction rewardFunction) {
        TrainSpec train = setup.train();
        ParameterTable table = ParameterTable.of(setup.model());
        BucketPlan buckets = BucketPlan.of(table, train.optimizer().name());
        this.kernels = kernels;
        this.compute = kernels.library();
        this.precision = train.precision();

        this.bf16Downcaster = new WeightDowncast(host);
        this.memory = new RunMemory(table, buckets, train.precision());
        this.pinnedMemory = PinnedMemory.of(compute.memory().placement());
        memory.computeWeights().buffers().forEach(pinnedMemory::pin);
        DType reduceDtype = train.reduceDtype().dtype();
        this.roots = new RootMemory(buckets, reduceDtype, pinnedMemory.pinning(gradients));
        this.reduced = new ReducedMemory(buckets, roots, gradients);
        this.pins = new SnapshotPins(memory, SNAPSHOT_POOL_FRACTION);
        this.decoder = new SteelDecoder(compute, table, train.precision(), setup.arithmetic(), setup.sequenceLength());
        this.weights = decoder.bindWithoutLoading(memory.computeWeights());
        this.rewardFunction = rewardFunction;
        this.reference =
                setup.needsInitialWeights() ? new ReferenceWeights(compute, decoder, precision, gradients) : null;
        this.rollouts = new Rollouts(decoder, setup, compute.threads());
        this.initialFreeBytes = ownShareOfMemory(compute);
        this.leaves =
                new LeafComputation(createGradientPool(setup), weights, roots, setup, createLeafWork(setup, gradients));
        this.reducer = new BucketReducer(new LeafTree(train.leaves()), roots, reduced, host.threads());
        this.updater = new BucketUpdater(host, compute, setup, memory, pins);
        this.source = source;
        this.validationSequences = train.microBatch();
        this.ignoreIndex = train.ignoreIndex();
        this.hasLossMask = setup.traits().kind().isFineTuning();
        boolean weighsTargets = train.validationRule() == TrainSpec.ValidationRule.POOLED
                || (!hasLossMask && train.validationRule() == TrainSpec.ValidationRule.SPREAD);
        this.weightedSamples = weighsTargets ? setup.validationSamples() : 0;
        this.validationLoss =
                CausalLmLoss.validation(train, hasLossMask || weighsTargets ? ignoreIndex : MicroBatch.NO_IGNORE_INDEX);
    }

    /** Computes the fingerprint that {@link #open} would produce, without allocating the run's memory. */
    public static Fingerprint fingerprint(KernelLibrary host, RunSetup setup) {
        try (RunKernels kernels = RunKernels.open(host, setup)) {
            return kernels.fingerprint();
        }
    }

    /** Workers that share a GPU open their runs at the same time, so each of them would see all its memory as free. */
    private static long ownShareOfMemory(KernelLibrary compute) {
        long free = compute.memory().freeBytes();
        int workers = Integer.parseInt(System.getProperty(
                GpuBudget.WORKERS_VARIABLE, System.getenv().getOrDefault(GpuBudget.WORKERS_VARIABLE, "1")));
        return workers > 1 && compute.memory().placement() == Placement.CUDA
                ? Math.min(free, CudaDriver.memoryBytes() / workers)
                : free;
    }

    /**
     * This worker's share of the device's free memory, before the weights were uploaded. The memory plan subtracts their
     * size from it.
     */
    public long initialFreeBytes() {
        return initialFreeBytes;
    }

    private GradientPool createGradientPool(RunSetup setup) {
        ParameterTable table = decoder.table();
        TrainSpec train = setup.train();
        int chunkRows = SteelDecoder.headChunkRows(setup.model().vocabSize(), train.device(), setup.arithmetic());
        return new GradientPool(
                decoder,
                roots,
                new GradientSumTransfer(compute, table, roots.dtype(), pinnedMemory.pinning(BufferSource.PRIVATE)),
                count -> DevicePlan.of(
                                table,
                                train,
                                count,
                                setup.sequenceLength(),
                                setup.objective(),
                                chunkRows,
                                initialFreeBytes)
                        .sumsOnHost());
    }

    private LeafWork createLeafWork(RunSetup setup, BufferSource sharedMemory) {
        if (setup.train().distill().isPresent()) {
            return distillWork(setup, setup.train().distill().get().teacher(), sharedMemory);
        }
        Supplier<LeafWork> nextToken = () -> new TokenWork(decoder, setup, CausalLmLoss.of(setup.train()));
        if (setup.objective() == null) {
            return nextToken.get();
        }
        Supplier<DeviceVectors> referenceWeights = setup.traits().needsReferenceModel() ? reference::weights : null;
        return setup.objective()
                .method()
                .match(
                        sft -> nextToken.get(),
                        dpo -> dpoWork(setup, referenceWeights),
                        grpo -> grpoWork(setup, referenceWeights));
    }

    private LeafWork distillWork(RunSetup setup, ModelSpec model, BufferSource sharedMemory) {
        this.teacher = new SteelDecoder(
                compute, ParameterTable.of(model), precision, setup.arithmetic(), setup.sequenceLength());
        this.teacherWeights = new ReferenceWeights(compute, teacher, precision, sharedMemory);
        this.distill = new DistillWork(decoder, setup, teacher, teacherWeights::weights, rollouts);
        return distill;
    }

    private LeafWork dpoWork(RunSetup setup, Supplier<DeviceVectors> referenceWeights) {
        this.dpo = new DpoWork(decoder, setup, referenceWeights);
        return dpo;
    }

    private LeafWork grpoWork(RunSetup setup, Supplier<DeviceVectors> referenceWeights) {
        this.grpo = new GrpoWork(
                decoder,
                setup,
                new EpisodeSource(setup, rollouts, rewardFunction),
                referenceWeights,
                prompt -> listener.onAnswered(prompt));
        return grpo;
    }

    /** Sets the listener for rollouts. Thread-safe. */
    public void setAnswerListener(AnswerListener answerListener) {
        this.listener = answerListener;
    }

    /** Sets the record that a run with recorded replies needs before its first step. Thread-safe. */
    public void setReplyRecord(ReplyRecord record) {
        if (grpo != null) {
            grpo.source().setRecord(record);
        }
    }

    /** See {@link RewardFunction#setWaitListener}. Thread-safe. */
    public void setWaitListener(Consumer<Reason> waitListener) {
        if (rewardFunction != null) {
            rewardFunction.setWaitListener(waitListener);
        }
    }

    /** Lets the reward function finish if this is the run's last step. Call it before the step's sums are reported. */
    public void finishRewards(long step) {
        if (grpo != null && step == grpo.setup().train().steps()) {
            grpo.source().finish();
        }
    }

    /** The total time that this worker has spent on scoring answers. */
    public long rewardNs() {
        return grpo == null ? 0 : grpo.source().rewardNs();
    }

    public RunMemory memory() {
        return memory;
    }

    public RootMemory roots() {
        return roots;
    }

    public ReducedMemory reduced() {
        return reduced;
    }

    public SnapshotPins pins() {
        return pins;
    }

    public Fingerprint fingerprint() {
        return kernels.fingerprint();
    }

    public RunKernels kernels() {
        return kernels;
    }

    /** Measures the device's peak FLOP/s. See {@link GemmRate}. */
    public double peakFlops() {
        return GemmRate.measure(compute, precision, System::nanoTime);
    }

    /** Preallocates gradient memory, so that other workers do not wait for it during the first step. */
    public void reserve() {
        leaves.reserve();
    }

    /** Gradients of a range of leaves; see {@link LeafComputation#run}. */
    public LeafSums compute(
            long step, LeafRange range, IntFunction<int[]> tokens, BooleanSupplier cancelled, RootListener listener) {
        reduced.releaseAll();
        loadReference();
        return leaves.run(step, range, tokens, cancelled, listener);
    }

    /**
     * Like {@link #compute}, for an audited step.
     *
     * @param held the buckets that this worker updates itself
     */
    public LeafSums computeAudited(
            AuditTask audit,
            BitSet held,
            LeafRange range,
            IntFunction<int[]> tokens,
            BooleanSupplier cancelled,
            RootListener listener,
            Consumer<AuditDigests> onDigests) {
        reduced.releaseAll();
        loadReference();
        List<Digest128> ranges = new ArrayList<>();
        LeafSums sums = leaves.runAudited(audit, range, tokens, cancelled, listener, ranges);
        DigestStream usedWeights = new DigestStream();
        for (int bucket = 0; bucket < memory.buckets().size(); bucket++) {
            DeviceProgress.advance();
            ByteBuffer used = weights.host().bytes(memory.buckets().bucket(bucket));
            boolean differsFromOwn = held.get(bucket) && !used.equals(memory.computeWeight(bucket));
            usedWeights.put(used);
            if (differsFromOwn) {
                // All workers of a machine may have used the same wrong copy. No two have the same first leaf.
                usedWeights.put(ByteBuffer.allocate(Integer.BYTES).putInt(0, range.from()));
            }
        }
        onDigests.accept(new AuditDigests(usedWeights.digest(), ranges, updater.probe(audit.probes())));
        return sums;
    }

    /**
     * Evaluates the current weights on one validation micro-batch. For pretraining and SFT, returns the mean
     * cross-entropy without z-loss or label smoothing. For DPO, returns the training loss, and for GRPO the mean reward.
     * For bare prompts, returns the divergence from the teacher on greedy answers.
     *
     * @param step the step that the validation follows
     * @param index the batch's index in the validation
     * @param samples the concatenated samples
     */
    public ValidationLosses.Batch validationLoss(long step, int index, int[] samples, BooleanSupplier cancelled) {
        loadReference();
        weights.load();
        // The feed fills the last batch with samples that earlier batches had. A weighted validation leaves them out.
        boolean weighted = weightedSamples > 0;
        int rows = weighted
                ? (int) Math.min(validationSequences, weightedSamples - (long) index * validationSequences)
                : validationSequences;
        int[] scored = Arrays.copyOf(samples, samples.length / validationSequences * rows);
        if (dpo != null) {
            return new ValidationLosses.Batch(dpo.loss(scored, weights, cancelled), weighted ? rows : 1);
        }
        if (grpo != null) {
            return new ValidationLosses.Batch(
                    grpo.reward(step, index, scored, weights, cancelled), weighted ? rows : 1);
        }
        MicroBatchLoss loss = tokenLoss(scored, rows, cancelled);
        return new ValidationLosses.Batch(loss.value(), weighted ? loss.targetCount() : 1);
    }

    /** An unweighted validation scores bare prompts only in a batch without any answer. */
    private MicroBatchLoss tokenLoss(int[] samples, int rows, BooleanSupplier cancelled) {
        if (!hasLossMask) {
            MicroBatch blocks = MicroBatch.ofBlocks(samples, rows, samples.length / rows - 1);
            return decoder.loss(blocks, weights, validationLoss, cancelled);
        }
        if (distill != null && distill.hasOnlyPrompts(samples)) {
            return distill.greedyDivergence(samples, weights, cancelled);
        }
        MicroBatchLoss answers = decoder.loss(MicroBatch.ofExamples(samples, rows), weights, validationLoss, cancelled);
        if (distill == null || weightedSamples == 0 || !distill.hasBarePrompts(samples)) {
            return answers;
        }
        MicroBatchLoss prompts = distill.greedyDivergence(samples, weights, cancelled);
        double sum = answers.sum() + prompts.sum();
        long targets = answers.targetCount() + prompts.targetCount();
        return new MicroBatchLoss(sum / targets, sum, targets);
    }

    /**
     * Scores one sample without changing the weights. Overwrites the last step's gradient.
     *
     * @param sampleIndex the sample's index in the run
     */
    public SampleScore score(long sampleIndex, int[] sample) {
        return score(sampleIndex, sample, leaves.work());
    }

    /**
     * Like {@link #score(long, int[])}, for a sample of the next step. With recorded replies, it gets the episodes that it has
     * in its micro-batch.
     *
     * @param samples gives the sample with an index
     */
    public SampleScore scoreInStep(long sampleIndex, LongFunction<int[]> samples) {
        if (grpo == null || !grpo.setup().objective().grpo().feedback().recorded()) {
            return score(sampleIndex, samples.apply(sampleIndex));
        }
        long[] indices = leaves.trainedIndices(
                sampleIndex - sampleIndex % grpo.setup().train().microBatch());
        int[] microBatch = LongStream.of(indices)
                .mapToObj(samples)
                .flatMapToInt(IntStream::of)
                .toArray();
        return score(sampleIndex, samples.apply(sampleIndex), grpo.within(indices, microBatch));
    }

    private SampleScore score(long sampleIndex, int[] sample, LeafWork work) {
        reduced.releaseAll();
        loadReference();
        weights.load();
        return leaves.score(work, sampleIndex, sample, tokenLosses(sample));
    }

    private float[] tokenLosses(int[] sample) {
        float[] losses = new float[sample.length];
        if (grpo != null) {
            return losses;
        }
        int rowCount = dpo == null ? 1 : 2;
        int[] tokens = dpo == null ? sample : PairSample.rows(sample, 1);
        int width = tokens.length / rowCount;
        MicroBatch batch =
                hasLossMask ? MicroBatch.ofRows(tokens, rowCount) : MicroBatch.ofBlocks(tokens, 1, width - 1);
        TokenObjective.TokenScores scores = decoder.tokenScores(batch, weights, () -> false);
        for (int i = 0; i < rowCount * scores.length(); i++) {
            int target = i / scores.length() * width + i % scores.length() + 1;
            if (scores.unmasked()[i] && tokens[target] != ignoreIndex) {
                losses[target] = -scores.logProbs()[i];
            }
        }
        return losses;
    }

    /**
     * Loads the reference's and the teacher's weights on first use. They are not loaded with the initial state, because a joining worker
     * receives its state from peers.
     */
    private void loadReference() {
        if (reference != null) {
            try {
                reference.load(source);
                if (weights.isAdapter()) {
                    weights.attachToBase(reference.weights());
                }
            } catch (IOException e) {
                throw new UncheckedIOException("the run's initial model cannot be read: " + e.getMessage(), e);
            }
        }
        if (teacher != null && teacherWeights.weights() == null) {
            try {
                teacherWeights.load(source.teacherSource());
            } catch (IOException e) {
                throw new UncheckedIOException("the run's teacher cannot be read: " + e.getMessage(), e);
            }
        }
    }

    /** Completes the tree reduction of a bucket's gradient. See {@link BucketReducer#reduce}. */
    public Optional<BucketReducer.Reduced> reduce(int bucket, List<ExchangePlan.Root> roots, int selfRank) {
        return reducer.reduce(bucket, roots, selfRank);
    }

    /** Sums the partial gradients (roots) of this machine's workers for one bucket. See {@link BucketReducer#sum}. */
    public boolean sum(int bucket, ExchangePlan.Sum sum, int selfRank) {
        return reducer.sum(bucket, sum, selfRank);
    }

    /** Updates buckets on this thread. See {@link BucketUpdater#apply}. */
    public BitSet apply(Decision decision, int[] buckets, IntConsumer onBucketUpdated) throws InterruptedException {
        try (ReducedGradient gradient = beginUpdate(buckets)) {
            return updater.apply(decision, buckets, gradient, HostTraffic.Pass.UPDATE, onBucketUpdated);
        }
    }

    /** Marks the device's weights as stale, and returns the gradient for an update. The caller closes it. */
    public ReducedGradient beginUpdate(int[] buckets) {
        weights.markStale();
        return reduced.take(buckets);
    }

    /** Digests of the weights of some buckets. Any thread may call it while no update runs. */
    public Digest128[] digestWeights(int[] buckets) {
        Digest128[] digests = new Digest128[buckets.length];
        for (int i = 0; i < buckets.length; i++) {
            digests[i] = Digest128.of(memory.weight(buckets[i]));
        }
        return digests;
    }

    /** Makes a GPU reload the compute weights before their next use, because peers may replace them in host memory. */
    public void invalidateWeights() {
        weights.markStale();
    }

    /** Closes the machine's previous copy of the weights, and takes ownership of another one, which may be null. */
    public void setMachineWeights(MachineWeights shared) {
        useSharedWeights(false);
        if (machineWeights != null) {
            machineWeights.close();
        }
        machineWeights = shared;
    }

    /** Selects the weights of later passes: the machine's copy, or this worker's own. */
    public void useSharedWeights(boolean shared) {
        weights.loadFrom(shared ? machineWeights.pinnedFor(compute.memory().placement()) : memory.computeWeights());
    }

    /**
     * Loads a bucket from a checkpoint or from the initial weights.
     *
     * @param fullState whether to load the master weights and optimizer state, rather than only the compute weights
     */
    public void load(Base base, int bucket, boolean fullState) throws IOException {
        weights.markStale();
        Bucket range = memory.buckets().bucket(bucket);
        if (fullState) {
            source.read(base, range, memory.weight(bucket), memory.firstMoment(bucket), memory.secondMoment(bucket));
            if (memory.hasBf16Copy(bucket)) {
                bf16Downcaster.toBf16(memory.computeWeight(bucket), memory.weight(bucket));
            }
        } else if (memory.hasBf16Copy(bucket)) {
            ByteBuffer weights = AlignedBuffers.allocate(DType.F32, range.length());
            source.read(base, range, weights.duplicate().order(weights.order()), null, null);
            bf16Downcaster.toBf16(memory.computeWeight(bucket), weights);
        } else {
            source.read(base, range, memory.weight(bucket), null, null);
        }
    }

    @Override
    public void close() {
        reducer.close();
        updater.close();
        reduced.close();
        leaves.close();
        setMachineWeights(null);
        weights.close();
        if (reference != null) {
            reference.close();
        }
        if (teacher != null) {
            teacherWeights.close();
            teacher.close();
        }
        rollouts.close();
        if (rewardFunction != null) {
            rewardFunction.close();
        }
        decoder.close();
        pinnedMemory.close();
        kernels.close();
    }
}
