package org.steelworks.gpu.train;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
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
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.step.AuditTask;
import org.steelworks.core.step.LeafSums;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.DeviceProgress;
import org.steelworks.gpu.kernel.GemmRate;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientSumTransfer;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.optim.WeightDowncast;
import org.steelworks.gpu.plan.DevicePlan;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.gpu.plan.MemoryPlan;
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
 * Owns everything that a worker allocates for one run: the training state in host memory, the weights on the device, the
 * gradients, and the frozen models. It decides nothing about the order of work and sends nothing. Its caller runs a
 * step as follows:
 *
 * <ol>
 *   <li>{@link #compute} sums the gradients of this worker's leaves into {@link #roots}.
 *   <li>{@link #sum} and {@link #reduce} combine them with the other workers' roots into {@link #reduced}.
 *   <li>{@link #apply} updates the buckets of {@link #memory} that this worker holds.
 * </ol>
 *
 * <p>The device's weights are a copy of those in host memory, so whatever changes the latter marks the copy as stale.
 * A new gradient overwrites the previous one. All that depends on the objective is in the run's {@link LeafWork}.
 *
 * <p>Call every method on the device thread, except the accessors and those that say otherwise.
 */
public final class RunDevice implements AutoCloseable {
    private final RunSetup setup;
    private final RunKernels kernels;
    private final KernelLibrary compute;
    private final StateSource source;
    private final long initialFreeBytes;

    // Host memory
    private final RunMemory memory;
    private final RootMemory roots;
    private final ReducedMemory reduced;
    private final SnapshotPins pins;
    private final PinnedMemory pinnedMemory;

    // Models on the device
    private final SteelDecoder decoder;
    private final DeviceVectors weights;
    private final FrozenModels frozen;

    // Computations
    private final Rollouts rollouts;
    private final LeafWork work;
    private final LeafComputation leaves;
    private final BucketReducer reducer;
    private final BucketUpdater updater;
    private final WeightDowncast bf16Downcaster;

    private final Optional<RewardFunction> rewardFunction;
    private volatile AnswerListener listener = AnswerListener.NONE;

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
        this.setup = setup;
        this.source = source;

        this.bf16Downcaster = new WeightDowncast(host);
        this.memory = new RunMemory(table, buckets, train.precision());
        this.pinnedMemory = PinnedMemory.of(compute.memory().placement());
        memory.computeWeights().buffers().forEach(pinnedMemory::pin);
        DType reduceDtype = train.reduceDtype().dtype();
        this.roots = new RootMemory(buckets, reduceDtype, pinnedMemory.pinning(gradients));
        this.reduced = new ReducedMemory(buckets, roots, gradients);
        this.pins = new SnapshotPins(memory, MemoryPlan.SNAPSHOT_POOL_FRACTION);
        this.decoder = new SteelDecoder(compute, table, train.precision(), setup.arithmetic(), setup.sequenceLength());
        this.weights = decoder.bindWithoutLoading(memory.computeWeights());
        this.rewardFunction = Optional.ofNullable(rewardFunction);
        this.rollouts = new Rollouts(decoder, setup, compute.threads());
        this.initialFreeBytes = ownShareOfMemory(compute);
        GradientPool pool = createGradientPool();
        this.frozen = new FrozenModels(compute, decoder, setup, gradients);
        this.work = frozen.teacher().map(this::workWithTeacher).orElseGet(() -> workOfKind(rewardFunction));
        this.leaves = new LeafComputation(pool, weights, roots, setup, work);
        this.reducer = new BucketReducer(new LeafTree(train.leaves()), roots, reduced, host.threads());
        this.updater = new BucketUpdater(host, compute, setup, memory, pins);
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

    private GradientPool createGradientPool() {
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

    private LeafWork workWithTeacher(FrozenModels.Teacher teacher) {
        return new DistillWork(decoder, setup, teacher.decoder(), teacher.frozen()::weights, rollouts);
    }

    private LeafWork workOfKind(RewardFunction judge) {
        RunKind kind = setup.traits().kind();
        Supplier<DeviceVectors> reference = setup.traits().needsReferenceModel() ? frozen::initialWeights : null;
        return switch (kind) {
            case PRETRAIN, SFT -> new TokenWork(decoder, setup, CausalLmLoss.of(setup.train()));
            case DPO -> new DpoWork(decoder, setup, reference);
            case GRPO ->
                new GrpoWork(
                        decoder,
                        setup,
                        new EpisodeSource(setup, rollouts, judge),
                        reference,
                        prompt -> listener.onAnswered(prompt));
            case PREPARE, EVAL, PIPELINE, VERIFY ->
                throw new IllegalArgumentException("kind " + kind.key() + " does not train");
        };
    }

    /** Sets the listener for rollouts. Thread-safe. */
    public void setAnswerListener(AnswerListener answerListener) {
        this.listener = answerListener;
    }

    /** Sets the record that a run with recorded replies needs before its first step. Thread-safe. */
    public void setReplyRecord(ReplyRecord record) {
        work.episodes().ifPresent(episodes -> episodes.setRecord(record));
    }

    /** See {@link RewardFunction#setWaitListener}. Thread-safe. */
    public void setWaitListener(Consumer<Reason> waitListener) {
        rewardFunction.ifPresent(function -> function.setWaitListener(waitListener));
    }

    /** Lets the reward function finish if this is the run's last step. Call it before the step's sums are reported. */
    public void finishRewards(long step) {
        if (step == setup.train().steps()) {
            work.episodes().ifPresent(EpisodeSource::finish);
        }
    }

    /** The total time that this worker has spent on scoring answers. */
    public long rewardNs() {
        return work.episodes().map(EpisodeSource::rewardNs).orElse(0L);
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
        return GemmRate.measure(compute, setup.train().precision(), System::nanoTime);
    }

    /** Preallocates gradient memory, so that other workers do not wait for it during the first step. */
    public void reserve() {
        leaves.reserve();
    }

    /** Gradients of a range of leaves; see {@link LeafComputation#run}. */
    public LeafSums compute(
            long step, LeafRange range, IntFunction<int[]> tokens, BooleanSupplier cancelled, RootListener listener) {
        reduced.releaseAll();
        frozen.load(source, weights);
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
        frozen.load(source, weights);
        List<Digest128> ranges = new ArrayList<>();
        LeafSums sums = leaves.runAudited(audit, range, tokens, cancelled, listener, ranges);
        onDigests.accept(new AuditDigests(digestUsedWeights(held, range), ranges, updater.probe(audit.probes())));
        return sums;
    }

    /** Digests the weights that the last pass used. Weights that differ from this worker's own give a unique digest. */
    private Digest128 digestUsedWeights(BitSet held, LeafRange range) {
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
        return usedWeights.digest();
    }

    /**
     * Evaluates the current weights on one validation micro-batch. See {@link LeafWork#validate}.
     *
     * @param step the step that the validation follows
     * @param index the batch's index in the validation
     * @param samples the concatenated samples
     */
    public ValidationLosses.Batch validationLoss(long step, int index, int[] samples, BooleanSupplier cancelled) {
        frozen.load(source, weights);
        weights.load();
        return work.validate(ValidationBatch.of(setup, step, index, samples), weights, cancelled);
    }

    /**
     * Scores one sample without changing the weights. Overwrites the last step's gradient.
     *
     * @param sampleIndex the sample's index in the run
     */
    public SampleScore score(long sampleIndex, int[] sample) {
        return score(sampleIndex, sample, work);
    }

    /**
     * Like {@link #score(long, int[])}, for a sample of the next step. With recorded replies, it gets the episodes
     * that it has in its micro-batch.
     *
     * @param samples gives the sample with an index
     */
    public SampleScore scoreInStep(long sampleIndex, LongFunction<int[]> samples) {
        long[] microBatch =
                leaves.trainedIndices(sampleIndex - sampleIndex % setup.train().microBatch());
        GradientPass pass = work.within(microBatch, samples);
        return score(sampleIndex, samples.apply(sampleIndex), pass);
    }

    private SampleScore score(long sampleIndex, int[] sample, GradientPass pass) {
        reduced.releaseAll();
        frozen.load(source, weights);
        weights.load();
        return leaves.score(pass, sampleIndex, sample, work.tokenLosses(sample, weights));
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
            return updater.apply(decision, buckets, gradient, onBucketUpdated);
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
        frozen.close();
        rollouts.close();
        rewardFunction.ifPresent(RewardFunction::close);
        decoder.close();
        pinnedMemory.close();
        kernels.close();
    }
}
