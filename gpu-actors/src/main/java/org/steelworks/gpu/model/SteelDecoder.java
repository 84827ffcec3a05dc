package org.steelworks.gpu.model;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;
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
 * The decoder: embedding, layers, head. Weights and gradients stay in the caller's flat vectors; a layer is a
 * few kernel calls forward and backward. A function of its arguments: equal arguments give equal bits at one thread
 * count. Every method asks its cancel flag between kernel calls and throws {@link ComputeCancelled} when it is set;
 * native memory of a call is free when the call ends, however it ends. Device thread only.
 */
public final class SteelDecoder implements AutoCloseable {
    /** Rows of one chunk of the head for a vocabulary; part of the fingerprint. */
    public static int headChunkRows(int vocabulary, TrainSpec.Device device) {
        return Head.chunkRows(vocabulary, Placement.of(device));
    }

    private final Network network;
    private final DecodingPlan decoding;
    private final KvStore store;

    /**
     * @param precision of the matrix products; weights, gradients and the residual stream are fp32 in any case
     * @throws DeviceMissingException when the GPU does not support the model's head size or the precision
     */
    public SteelDecoder(KernelLibrary library, ParameterTable table, TrainSpec.Precision precision) {
        this(library, table, precision, Arithmetic.NEWEST);
    }

    /** The same with the arithmetic of a run's chapter. */
    public SteelDecoder(
            KernelLibrary library, ParameterTable table, TrainSpec.Precision precision, Arithmetic arithmetic) {
        if (library.memory().placement() == Placement.CUDA) {
            CudaSupportRule.refusal(table.spec().attention().headSize(), precision, CudaDriver.capability())
                    .ifPresent(why -> {
                        throw new DeviceMissingException(why);
                    });
        }
        this.network = new Network(library, table, precision, arithmetic);
        TrainSpec.Device device = placement() == Placement.CUDA ? TrainSpec.Device.CUDA : TrainSpec.Device.CPU;
        this.decoding = new DecodingPlan(table.spec(), device, precision);
        this.store = decoding.pooled()
                ? new KvPool(library, decoding, network.head::dropVocabulary)
                : new SeparateCaches(library, table.spec());
    }

    public DecodingPlan decoding() {
        return decoding;
    }

    public ParameterTable table() {
        return network.table;
    }

    /** Weights on the device, as they are now; the caller closes them. */
    public DeviceVectors bind(FlatVectors weights) {
        DeviceVectors bound = network.bind(weights);
        bound.load();
        return bound;
    }

    /**
     * Vectors of the host on the device: weights that are loaded section by section, or a gradient, which needs a device that
     * {@linkplain Placement#shared() shares the host's memory}. The caller closes them.
     */
    public DeviceVectors mirror(FlatVectors host) {
        return network.bind(host);
    }

    /** A gradient that the device alone has; the caller closes it. */
    public DeviceVectors gradientAlone() {
        return DeviceVectors.alone(network.library, network.table);
    }

    /** Where it computes. */
    public Placement placement() {
        return network.memory.placement();
    }

    /** Loss of one micro-batch and its gradient, which overwrites {@code gradient}; for a pass alone. */
    public MicroBatchLoss forwardBackward(
            MicroBatch batch,
            FlatVectors weights,
            CausalLmLoss loss,
            FlatVectors gradient,
            int recomputeLayers,
            SectionListener listener,
            BooleanSupplier cancelled) {
        try (DeviceVectors bound = mirror(weights);
                DeviceVectors sums = placement().shared() ? mirror(gradient) : gradientAlone()) {
            SectionListener storing = new SectionListener() {
                @Override
                public void onGradient(int section) {
                    sums.store(section, gradient);
                    listener.onGradient(section);
                }

                @Override
                public void beforeForward(int section) {
                    listener.beforeForward(section);
                }
            };
            return forwardBackward(
                    batch, bound, loss, new GradientTarget(sums, false, 1), recomputeLayers, storing, cancelled);
        }
    }

    /**
     * Loss of one micro-batch and its gradient.
     *
     * @param weights loaded section by section as far as they are not on the device yet
     * @param recomputeLayers first layers whose activations are computed again in the backward pass instead of kept;
     *     the bits do not depend on it
     * @param listener follows each section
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

    /** The same for a loss of any function of what the model thinks of the tokens that are learnt. */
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

    /** What the model thinks of the tokens that are learnt, without gradients and entropies. */
    public TokenObjective.Seen seen(MicroBatch batch, DeviceVectors weights, BooleanSupplier cancelled) {
        return seen(batch, weights, false, cancelled);
    }

    /**
     * What the model thinks of the tokens that are learnt, without gradients.
     *
     * @param entropies whether they are asked for
     */
    public TokenObjective.Seen seen(
            MicroBatch batch, DeviceVectors weights, boolean entropies, BooleanSupplier cancelled) {
        Cancellation cancellation = new Cancellation(cancelled);
        try (TensorScope scope = new TensorScope()) {
            Network.Arranged arranged = network.arrange(batch, scope);
            DeviceTensor h = network.hidden(arranged.batch(), arranged.places(), weights, scope, cancellation);
            Head.Pass pass = new Head.Pass(
                    weights,
                    h,
                    network.targets(arranged.batch(), scope),
                    CausalLmLoss.plain(MicroBatch.NOT_LEARNT),
                    cancellation);
            return arranged.learnt() == null
                    ? network.head.seen(pass, batch, entropies)
                    : network.head.seenOfLearnt(pass, arranged.learnt(), entropies);
        }
    }

    /** Cross-entropy of one micro-batch without gradients; z-loss and label smoothing do not count. */
    public MicroBatchLoss loss(MicroBatch batch, DeviceVectors weights, CausalLmLoss loss, BooleanSupplier cancelled) {
        long targets = batch.checkedTargets(network.spec.vocabSize(), loss.ignoreIndex());
        Cancellation cancellation = new Cancellation(cancelled);
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor h = network.hidden(batch, weights, scope, cancellation);
            Head.Pass pass = new Head.Pass(weights, h, network.targets(batch, scope), loss, cancellation);
            boolean skips = network.spec.hasLora() && loss.ignoreIndex() == MicroBatch.NOT_LEARNT && targets > 0;
            double sum = skips ? network.head.lossSumOfLearnt(pass, batch) : network.head.lossSum(pass);
            return new MicroBatchLoss(loss.value(sum, targets), sum, targets);
        }
    }

    /** Writes the fp32 logits [batch, length, vocabulary] of the ids into {@code out}. */
    public void logits(MicroBatch batch, DeviceVectors weights, ByteBuffer out, BooleanSupplier cancelled) {
        checkIds(batch);
        Cancellation cancellation = new Cancellation(cancelled);
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor h = network.hidden(batch, weights, scope, cancellation);
            DeviceTensor logits = scope.own(network.memory.view(out, batch.positions(), network.spec.vocabSize()));
            network.head.logits(weights, h, logits, cancellation);
        }
    }

    /** Writes the fp32 logits [batch, vocabulary] of each sequence's last position into {@code out}. */
    public void lastLogits(MicroBatch batch, DeviceVectors weights, ByteBuffer out, BooleanSupplier cancelled) {
        checkIds(batch);
        Cancellation cancellation = new Cancellation(cancelled);
        try (TensorScope scope = new TensorScope()) {
            logitsBehind(network.hidden(batch, weights, scope, cancellation), weights, out, cancellation);
        }
    }

    /** Writes the fp32 log-probability of each position's target, [batch, length], into {@code out}. */
    public void logProbs(MicroBatch batch, DeviceVectors weights, ByteBuffer out, BooleanSupplier cancelled) {
        long ignored = batch.positions() - batch.checkedTargets(network.spec.vocabSize(), MicroBatch.NONE);
        if (ignored != 0) {
            throw new IllegalArgumentException(ignored + " targets are negative: each needs a token of the vocabulary");
        }
        Cancellation cancellation = new Cancellation(cancelled);
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor h = network.hidden(batch, weights, scope, cancellation);
            DeviceTensor logProbs = scope.own(network.memory.view(out, batch.positions()));
            network.head.logProbs(weights, h, network.targets(batch, scope), logProbs, cancellation);
        }
    }

    /** Whether a position's output depends on later ones of the same pass, as with mixtures over the whole sequence. */
    public boolean mixesPositions() {
        return network.mixesPositions();
    }

    /** An empty cache for a sequence of at most {@code capacity} positions; the caller closes it. */
    public KvCache cache(int capacity) {
        return store.open(capacity);
    }

    /** Call this directly before opening caches with so many positions in all. A pool then takes exactly their memory. */
    public void reserveCaches(long positions) {
        store.reserve(positions);
    }

    /** Takes over positions of another sequence that begins with the same tokens, up to {@code end}. */
    public void copy(KvCache from, KvCache to, int end) {
        int first = to.length();
        if (end < first || end > from.length() || end > to.capacity()) {
            throw new IllegalArgumentException("a KV cache of " + to.capacity() + " positions that holds " + first
                    + " cannot copy the positions before " + end + " from a cache that holds " + from.length());
        }
        store.copy(from, to, first, end);
        to.grow(end - first);
    }

    /** Reads tokens of one sequence behind those that its cache holds, and gives the last layer's output, which the caller owns. */
    public DeviceTensor read(int[] ids, DeviceVectors weights, KvCache cache, BooleanSupplier cancelled) {
        int past = cache.length();
        checkRoom(cache, ids.length);
        try (TensorScope scope = new TensorScope()) {
            return extend(
                    ids,
                    weights,
                    List.of(cache),
                    network.places(past, past + ids.length, scope),
                    1,
                    new Cancellation(cancelled));
        }
    }

    /**
     * Reads one token of each of several sequences and writes the fp32 logits behind it, [rows, vocabulary], into {@code out}.
     * The bits of a row depend on its sequence and on {@code rows}, not on its neighbours nor on its place.
     *
     * @param rows that are computed; those without a sequence are idle
     */
    public void step(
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
            checkRoom(caches.get(row), 1);
            positions[row] = caches.get(row).length();
        }
        Cancellation cancellation = new Cancellation(cancelled);
        try (TensorScope scope = new TensorScope();
                DeviceTensor h = extend(
                        Arrays.copyOf(ids, rows),
                        weights,
                        caches,
                        network.placesAt(positions, scope),
                        rows,
                        cancellation)) {
            logitsBehind(h, weights, out, cancellation);
        }
    }

    private DeviceTensor extend(
            int[] ids,
            DeviceVectors weights,
            List<KvCache> caches,
            DecoderLayer.Places places,
            int rows,
            Cancellation cancellation) {
        long[] longs = Arrays.stream(ids).asLongStream().toArray();
        MicroBatch batch = MicroBatch.of(longs, longs, rows);
        checkIds(batch);
        if (decoding.pooled() && network.spec.tied()) {
            // until the last cache is closed, because the weights cannot change before that
            network.head.keepVocabulary(weights);
        }
        try (TensorScope scope = new TensorScope()) {
            KvStore.Arguments cached = store.arguments(caches, rows, batch.length(), scope);
            DeviceTensor h = network.embed(network.ids(batch, scope), weights, scope);
            for (int section = 1; section <= network.spec.layers(); section++) {
                cancellation.check("layer " + (section - 1));
                List<DeviceTensor> ofLayer = cached.caches().apply(section - 1);
                DeviceTensor next =
                        scope.own(network.layer(weights).extend(weights, section, h, places, ofLayer, cached.pasts()));
                h.close();
                h = next;
            }
            caches.forEach(cache -> cache.grow(batch.length()));
            return scope.release(h);
        }
    }

    private static void checkRoom(KvCache cache, int tokens) {
        if (cache.length() + tokens > cache.capacity()) {
            throw new IllegalArgumentException("a cache for " + cache.capacity() + " positions cannot take " + tokens
                    + " after " + cache.length());
        }
    }

    /** Writes the fp32 logits behind the last position of each sequence, [batch, vocabulary], into {@code out}. */
    public void logitsBehind(DeviceTensor h, DeviceVectors weights, ByteBuffer out, BooleanSupplier cancelled) {
        logitsBehind(h, weights, out, new Cancellation(cancelled));
    }

    /** The last position of one sequence's output, [1, 1, width]; the caller owns it. */
    public DeviceTensor lastPosition(DeviceTensor h) {
        return network.library.kernel("last_rows").call(h);
    }

    /** An output that stands before the first token of a sequence, whose log-probability means nothing; the caller owns it. */
    public DeviceTensor beforeFirst() {
        return network.memory.zeros(1, 1, network.spec.hiddenSize());
    }

    /**
     * What the model thought of tokens it has read: for each its log-probability, then those of the most likely ones, then
     * their ids.
     *
     * @param before the output behind the token before the first of them, [1, 1, width]
     * @param h the output behind each of them
     * @param count how many of the most likely tokens
     */
    public float[][] alternatives(DeviceTensor before, DeviceTensor h, int[] ids, DeviceVectors weights, int count) {
        long[] longs = Arrays.stream(ids).asLongStream().toArray();
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor targets = network.targets(MicroBatch.of(longs, longs, 1), scope);
            float[] flat = network.head.alternatives(weights, before, h, targets, count);
            int width = flat.length / ids.length;
            float[][] rows = new float[ids.length][];
            for (int i = 0; i < rows.length; i++) {
                rows[i] = Arrays.copyOfRange(flat, i * width, (i + 1) * width);
            }
            return rows;
        }
    }

    private void logitsBehind(DeviceTensor h, DeviceVectors weights, ByteBuffer out, Cancellation cancellation) {
        try (DeviceTensor rows = lastPosition(h);
                DeviceTensor logits = network.memory.view(out, h.shape()[0], network.spec.vocabSize())) {
            network.head.logits(weights, rows, logits, cancellation);
        }
    }

    private void checkIds(MicroBatch batch) {
        new MicroBatch(batch.ids(), batch.ids(), batch.batch(), batch.length())
                .checkedTargets(network.spec.vocabSize(), MicroBatch.NONE);
    }

    @Override
    public void close() {
        network.close();
    }
}
