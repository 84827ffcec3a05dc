package org.steelworks.gpu.model;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.EndTokenMove;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.cache.KvCache;
import org.steelworks.gpu.cache.KvPool;
import org.steelworks.gpu.cache.KvStore;
import org.steelworks.gpu.cache.SeparateCaches;
import org.steelworks.gpu.cache.StateCaches;
import org.steelworks.gpu.cache.StatePool;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.objective.TokenObjective;
import org.steelworks.gpu.plan.DecodingPlan;
import org.steelworks.gpu.tensor.CudaDriver;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * The decoder model: embedding, layers and head. Weights and gradients stay in the caller's flat vectors. Each layer
 * takes a few kernel calls forward and backward. For a fixed thread count, equal arguments give bit-identical results.
 *
 * <p>Methods poll their cancel flag between kernel calls and throw {@link ComputeCancelled} if it is set. A call frees
 * its temporary native memory even if it fails. Device thread only.
 */
public final class SteelDecoder implements AutoCloseable {
    /**
     * Returns the number of tokens per chunk in the chunked LM head of the stock kernels. It affects numerics, so it is part of
     * the run's fingerprint.
     */
    public static int headChunkRows(int vocabSize, TrainSpec.Device device, Arithmetic arithmetic) {
        return Head.chunkRows(vocabSize, Placement.of(device), arithmetic);
    }

    /** The tokens per chunk in a new run, for a library that may have the fused kernels. */
    public static int headChunkRows(int vocabSize, KernelLibrary library, TrainSpec.Precision precision) {
        return Head.chunkRows(vocabSize, library, precision, Arithmetic.NEWEST);
    }

    private final Network network;
    private final DecodingPlan decoding;
    private final KvStore kvStore;

    /**
     * @param precision the matmul precision. Master weights, gradients and the residual stream are always fp32.
     * @throws DeviceMissingException if the GPU does not support the model's head size or the precision
     */
    public SteelDecoder(KernelLibrary library, ParameterTable table, TrainSpec.Precision precision) {
        this(library, table, precision, Arithmetic.NEWEST);
    }

    /** Creates a decoder with a specific numerics version, to reproduce an existing run. */
    public SteelDecoder(
            KernelLibrary library, ParameterTable table, TrainSpec.Precision precision, Arithmetic arithmetic) {
        this(library, table, precision, arithmetic, table.spec().maxPositions());
    }

    /**
     * Creates a decoder whose caches have at most {@code cachedPositions}. That number selects the kernels of
     * generation for a model with a window.
     */
    public SteelDecoder(
            KernelLibrary library,
            ParameterTable table,
            TrainSpec.Precision precision,
            Arithmetic arithmetic,
            int cachedPositions) {
        if (library.memory().placement() == Placement.CUDA) {
            CudaSupportRule.unsupportedReason(
                            CudaSupportRule.leastAlignedHeadSize(table.spec()), precision, CudaDriver.capability())
                    .ifPresent(reason -> {
                        throw new DeviceMissingException(reason);
                    });
        }
        this.network = new Network(library, table, precision, arithmetic);
        TrainSpec.Device device = placement() == Placement.CUDA ? TrainSpec.Device.CUDA : TrainSpec.Device.CPU;
        this.decoding = new DecodingPlan(table.spec(), device, precision, cachedPositions);
        if (decoding.stacksStates() && arithmetic.batchesSpans()) {
            this.kvStore = new StatePool(library, decoding, Spans::ofCached, network::dropCachedWeights);
        } else if (decoding.usesGeneralBlock()) {
            this.kvStore = new StateCaches(library, table.spec(), Spans::ofCached);
        } else if (decoding.usesKvPool()) {
            this.kvStore = new KvPool(
                    library, decoding, table.spec().attention(), table.spec().layers(), network::dropCachedWeights);
        } else {
            this.kvStore = new SeparateCaches(library, table.spec());
        }
    }

    public DecodingPlan decoding() {
        return decoding;
    }

    public ParameterTable table() {
        return network.table;
    }

    /** Loads the current weights onto the device. The caller closes the result. */
    public DeviceVectors bind(FlatVectors weights) {
        DeviceVectors deviceWeights = network.bind(weights);
        deviceWeights.load();
        return deviceWeights;
    }

    /**
     * Wraps host vectors without loading them. Weights are later loaded section by section. Gradients require a device
     * that {@linkplain Placement#sharesHostMemory() shares host memory}. The caller closes the result.
     */
    public DeviceVectors bindWithoutLoading(FlatVectors host) {
        return network.bind(host);
    }

    /** Allocates a device-only gradient. The caller closes it. */
    public DeviceVectors deviceOnlyGradient() {
        return DeviceVectors.deviceOnly(network.library, network.table);
    }

    public Placement placement() {
        return network.memory.placement();
    }

    /** Runs a standalone forward and backward pass on host vectors, overwriting {@code gradient}. */
    public MicroBatchLoss forwardBackward(
            MicroBatch batch,
            FlatVectors weights,
            CausalLmLoss loss,
            FlatVectors gradient,
            int recomputeLayers,
            SectionListener listener,
            BooleanSupplier cancelled) {
        try (DeviceVectors deviceWeights = bindWithoutLoading(weights);
                DeviceVectors deviceGradient =
                        placement().sharesHostMemory() ? bindWithoutLoading(gradient) : deviceOnlyGradient()) {
            SectionListener copyingListener = new SectionListener() {
                @Override
                public void onGradient(int section) {
                    deviceGradient.store(section, gradient);
                    listener.onGradient(section);
                }

                @Override
                public void beforeForward(int section) {
                    listener.beforeForward(section);
                }
            };
            return forwardBackward(
                    batch,
                    deviceWeights,
                    loss,
                    new GradientTarget(deviceGradient, false, 1),
                    recomputeLayers,
                    copyingListener,
                    cancelled);
        }
    }

    /**
     * Computes the loss and gradient of one micro-batch.
     *
     * @param weights the weights. Stale sections are loaded as they are needed.
     * @param recomputeLayers the number of leading layers that use activation checkpointing. It does not affect the
     *     results.
     * @param listener is called for each section
     */
    public MicroBatchLoss forwardBackward(
            MicroBatch batch,
            DeviceVectors weights,
            CausalLmLoss loss,
            GradientTarget target,
            int recomputeLayers,
            SectionListener listener,
            BooleanSupplier cancelled) {
        if (recomputeLayers < 0 || recomputeLayers > network.spec.layers()) {
            throw new IllegalArgumentException("train.recompute_layers " + recomputeLayers + " must be 0 .. "
                    + network.spec.layers() + ", the number of layers");
        }
        Cancellation cancellation = new Cancellation(cancelled);
        try (TrainingPass pass = new TrainingPass(network, weights, target, recomputeLayers, cancellation)) {
            return pass.run(batch, loss, listener);
        }
    }

    /**
     * Runs this model as the teacher of a micro-batch. The caller gives the result to one pass of the student, and then
     * closes it.
     */
    public Divergence teach(
            MicroBatch batch,
            int ignoreIndex,
            DeviceVectors weights,
            DistillSpec spec,
            Optional<EndTokenMove> move,
            BooleanSupplier cancelled) {
        return new Divergence(network, weights, batch, ignoreIndex, spec, move, new Cancellation(cancelled));
    }

    /** Computes the summed distillation loss and its gradient, for the micro-batch that the teacher has read. */
    public Divergence.Sums forwardBackward(
            Divergence divergence,
            DeviceVectors weights,
            GradientTarget target,
            int recomputeLayers,
            SectionListener listener,
            BooleanSupplier cancelled) {
        Cancellation cancellation = new Cancellation(cancelled);
        try (TrainingPass pass = new TrainingPass(network, weights, target, recomputeLayers, cancellation)) {
            return pass.run(divergence, listener);
        }
    }

    /** Computes the summed distillation loss without gradients. */
    public Divergence.Sums compare(Divergence divergence, DeviceVectors weights, BooleanSupplier cancelled) {
        try (TensorScope scope = new TensorScope()) {
            Network.PreparedBatch prepared = divergence.prepare(network, scope);
            Head.Pass pass = network.headPass(prepared, weights, divergence.loss(), scope, new Cancellation(cancelled));
            network.head.forward(pass, prepared.targetTokens(), divergence.chunkLoss(network.head, 0, scope));
            return divergence.sums();
        }
    }

    /** Computes the loss and gradient of one micro-batch for a {@link TokenObjective}. */
    public MicroBatchLoss forwardBackward(
            MicroBatch batch,
            DeviceVectors weights,
            TokenObjective objective,
            GradientTarget target,
            int recomputeLayers,
            SectionListener listener,
            BooleanSupplier cancelled) {
        Cancellation cancellation = new Cancellation(cancelled);
        try (TrainingPass pass = new TrainingPass(network, weights, target, recomputeLayers, cancellation)) {
            return pass.run(batch, objective, listener);
        }
    }

    /** Computes the target log-probabilities, without gradients or entropies. */
    public TokenObjective.TokenScores tokenScores(MicroBatch batch, DeviceVectors weights, BooleanSupplier cancelled) {
        return tokenScores(batch, weights, false, 1, cancelled);
    }

    /**
     * Computes the target log-probabilities without gradients.
     *
     * @param computeEntropies whether to compute the entropies too
     * @param temperature see {@link TokenObjective#temperature}
     */
    public TokenObjective.TokenScores tokenScores(
            MicroBatch batch,
            DeviceVectors weights,
            boolean computeEntropies,
            double temperature,
            BooleanSupplier cancelled) {
        Cancellation cancellation = new Cancellation(cancelled);
        try (TensorScope scope = new TensorScope()) {
            Network.PreparedBatch prepared = network.prepareBatch(batch, scope);
            DeviceTensor h =
                    network.hiddenStates(prepared.batch(), prepared.positionInfo(), weights, scope, cancellation);
            Head.Pass pass = new Head.Pass(
                    weights,
                    h,
                    network.targets(prepared.batch(), scope),
                    CausalLmLoss.plain(MicroBatch.IGNORE_INDEX),
                    cancellation);
            return prepared.targetTokens() == null
                    ? network.head.tokenScores(pass, batch, computeEntropies, temperature)
                    : network.head.tokenScoresOnTargets(pass, prepared.targetTokens(), computeEntropies, temperature);
        }
    }

    /** Computes the cross-entropy of one micro-batch without gradients. Z-loss and label smoothing are not applied. */
    public MicroBatchLoss loss(MicroBatch batch, DeviceVectors weights, CausalLmLoss loss, BooleanSupplier cancelled) {
        long targets = batch.validateAndCountTargets(network.spec.vocabSize(), loss.ignoreIndex());
        Cancellation cancellation = new Cancellation(cancelled);
        try (TensorScope scope = new TensorScope()) {
            Network.PreparedBatch prepared =
                    network.prepareForLoss(batch, loss, targets, network.spec.hasLora(), scope);
            Head.Pass pass = network.headPass(prepared, weights, loss, scope, cancellation);
            double sum = network.head.lossSum(pass, prepared.targetTokens());
            return new MicroBatchLoss(loss.value(sum, targets), sum, targets);
        }
    }

    /** Writes the fp32 logits [batch, length, vocabulary] of the ids into {@code out}. */
    public void logits(MicroBatch batch, DeviceVectors weights, ByteBuffer out, BooleanSupplier cancelled) {
        checkIds(batch);
        Cancellation cancellation = new Cancellation(cancelled);
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor h = network.hiddenStates(batch, weights, scope, cancellation);
            DeviceTensor logits = scope.own(network.memory.view(out, batch.tokenCount(), network.spec.vocabSize()));
            network.head.logits(weights, h, logits, cancellation);
        }
    }

    /** Writes the fp32 logits [batch, vocabulary] of each sequence's last position into {@code out}. */
    public void lastLogits(MicroBatch batch, DeviceVectors weights, ByteBuffer out, BooleanSupplier cancelled) {
        checkIds(batch);
        Cancellation cancellation = new Cancellation(cancelled);
        try (TensorScope scope = new TensorScope()) {
            nextTokenLogits(network.hiddenStates(batch, weights, scope, cancellation), weights, out, cancellation);
        }
    }

    /** Writes the fp32 log-probability of each position's target, [batch, length], into {@code out}. */
    public void logProbs(MicroBatch batch, DeviceVectors weights, ByteBuffer out, BooleanSupplier cancelled) {
        long ignored = batch.tokenCount()
                - batch.validateAndCountTargets(network.spec.vocabSize(), MicroBatch.NO_IGNORE_INDEX);
        if (ignored != 0) {
            throw new IllegalArgumentException(ignored + " targets are negative: each needs a token of the vocabulary");
        }
        Cancellation cancellation = new Cancellation(cancelled);
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor h = network.hiddenStates(batch, weights, scope, cancellation);
            DeviceTensor logProbs = scope.own(network.memory.view(out, batch.tokenCount()));
            network.head.logProbs(weights, h, network.targets(batch, scope), logProbs, cancellation);
        }
    }

    /** Whether the model is non-causal, as with MoE layers that mix tokens across the whole sequence. */
    public boolean mixesPositions() {
        return network.mixesPositions();
    }

    /** Allocates an empty KV cache for a sequence of at most {@code capacity} positions. The caller closes it. */
    public KvCache cache(int capacity) {
        if (network.spec.needsGeneralBlock(capacity) && !decoding.usesGeneralBlock()) {
            throw new IllegalArgumentException("a decoder for " + decoding.positions() + " positions cannot cache "
                    + capacity + ", because they exceed the model's window");
        }
        return kvStore.open(capacity);
    }

    /** Whether caches need {@linkplain KvCache#snapshot snapshots} for the reuse of a prefix. */
    public boolean needsSnapshots() {
        return kvStore.needsSnapshots();
    }

    /**
     * Reserves memory for so many caches, with the given total positions. Call it just before opening them, so that a pool
     * allocates no spare capacity.
     */
    public void reserveCaches(int sequences, long positions) {
        kvStore.reserve(sequences, positions);
    }

    /** Copies the cached positions up to {@code end} from a sequence with the same prefix. It must be {@linkplain KvCache#reusableLength reusable}. */
    public void copyCachePrefix(KvCache from, KvCache to, int end) {
        int first = to.length();
        if (end < first || end > from.length() || end > to.capacity()) {
            throw new IllegalArgumentException("a KV cache of " + to.capacity() + " positions that holds " + first
                    + " cannot copy the positions before " + end + " from a cache that holds " + from.length());
        }
        kvStore.copy(from, to, first, end);
        to.advance(end - first);
    }

    /** Prefills tokens after the cached ones and returns the last layer's hidden states, which the caller owns. */
    public DeviceTensor prefill(int[] ids, DeviceVectors weights, KvCache cache, BooleanSupplier cancelled) {
        int pastLength = cache.length();
        checkCapacity(cache, ids.length);
        try (TensorScope scope = new TensorScope()) {
            return forwardWithCache(
                    ids,
                    weights,
                    List.of(cache),
                    kvStore.arguments(List.of(cache), 1, ids.length, scope),
                    network.positionInfo(decoding.usesGeneralBlock(), pastLength, pastLength + ids.length, scope),
                    1,
                    new Cancellation(cancelled));
        }
    }

    /**
     * Decodes one token per sequence and writes the fp32 next-token logits, [rows, vocabulary], into {@code out}. A
     * row's result depends on its sequence and on {@code rows}, but not on its index or the other rows.
     *
     * @param rows the batch size. Rows without a sequence are idle.
     */
    public void decodeStep(
            int[] ids,
            DeviceVectors weights,
            List<KvCache> caches,
            int rows,
            ByteBuffer out,
            BooleanSupplier cancelled) {
        if (ids.length != caches.size() || ids.length < 1 || ids.length > rows) {
            throw new IllegalArgumentException(
                    ids.length + " tokens for " + caches.size() + " sequences in " + rows + " rows");
        }
        int[] positions = new int[rows];
        for (int row = 0; row < ids.length; row++) {
            checkCapacity(caches.get(row), 1);
            positions[row] = caches.get(row).length();
        }
        Cancellation cancellation = new Cancellation(cancelled);
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor h = forwardWithCache(
                    Arrays.copyOf(ids, rows),
                    weights,
                    caches,
                    kvStore.stepArguments(caches, rows, scope),
                    network.positionInfoAt(decoding.usesGeneralBlock(), positions, scope),
                    rows,
                    cancellation);
            nextTokenLogits(scope.own(h), weights, out, cancellation);
        }
    }

    private DeviceTensor forwardWithCache(
            int[] ids,
            DeviceVectors weights,
            List<KvCache> caches,
            KvStore.Arguments cached,
            Layer.Positions positionInfo,
            int rows,
            Cancellation cancellation) {
        long[] longs = Arrays.stream(ids).asLongStream().toArray();
        MicroBatch batch = MicroBatch.of(longs, longs, rows);
        checkIds(batch);
        if ((kvStore instanceof KvPool || kvStore instanceof StatePool) && network.spec.tied()) {
            // cached until the last KV cache is closed, because the weights cannot change before then
            network.head.cacheLmHead(weights);
        }
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor tokens = network.ids(batch, scope);
            DeviceTensor h = network.embed(tokens, weights, scope);
            Layer.Positions inputs = network.begin(positionInfo, tokens, h, weights, scope);
            for (int section = 1; section <= network.spec.layers(); section++) {
                cancellation.check("layer " + (section - 1));
                DeviceTensor next =
                        scope.own(network.layer(weights, inputs).forwardWithCache(weights, section, h, inputs, cached));
                h.close();
                h = next;
            }
            caches.forEach(cache -> cache.advance(batch.length()));
            return scope.release(h);
        }
    }

    private static void checkCapacity(KvCache cache, int tokens) {
        if (cache.length() + tokens > cache.capacity()) {
            throw new IllegalArgumentException("a cache for " + cache.capacity() + " positions cannot take " + tokens
                    + " after " + cache.length());
        }
    }

    /** Writes the fp32 logits of each sequence's last hidden state, [batch, vocabulary], into {@code out}. */
    public void nextTokenLogits(DeviceTensor h, DeviceVectors weights, ByteBuffer out, BooleanSupplier cancelled) {
        nextTokenLogits(h, weights, out, new Cancellation(cancelled));
    }

    /**
     * Returns the hidden state at the last position, with shape [1, 1, hidden size] for one sequence. The caller owns
     * it.
     */
    public DeviceTensor lastPosition(DeviceTensor h) {
        return network.library.kernel("last_rows").call(h);
    }

    /**
     * Returns a dummy hidden state to precede the first token, whose log-probability is meaningless. The caller owns
     * it.
     */
    public DeviceTensor dummyHiddenState() {
        return network.memory.zeros(1, 1, network.spec.hiddenSize());
    }

    /**
     * Scores prefilled tokens. Each result row has the token's log-probability, the top log-probabilities and then
     * their ids.
     *
     * @param previousHidden the hidden state of the token that precedes {@code ids}, [1, 1, width]
     * @param h the hidden states of {@code ids}
     * @param topK the number of top tokens
     */
    public float[][] topLogProbs(
            DeviceTensor previousHidden, DeviceTensor h, int[] ids, DeviceVectors weights, int topK) {
        long[] longs = Arrays.stream(ids).asLongStream().toArray();
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor targets = network.targets(MicroBatch.of(longs, longs, 1), scope);
            float[] flat = network.head.alternatives(weights, previousHidden, h, targets, topK);
            int width = flat.length / ids.length;
            float[][] rows = new float[ids.length][];
            for (int i = 0; i < rows.length; i++) {
                rows[i] = Arrays.copyOfRange(flat, i * width, (i + 1) * width);
            }
            return rows;
        }
    }

    private void nextTokenLogits(DeviceTensor h, DeviceVectors weights, ByteBuffer out, Cancellation cancellation) {
        try (DeviceTensor rows = lastPosition(h);
                DeviceTensor logits = network.memory.view(out, h.shape()[0], network.spec.vocabSize())) {
            network.head.logits(weights, rows, logits, cancellation);
        }
    }

    private void checkIds(MicroBatch batch) {
        new MicroBatch(batch.ids(), batch.ids(), batch.batch(), batch.length())
                .validateAndCountTargets(network.spec.vocabSize(), MicroBatch.NO_IGNORE_INDEX);
    }

    @Override
    public void close() {
        network.close();
    }
}
