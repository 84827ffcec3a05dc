package org.steelworks.gpu.model;

import java.util.stream.IntStream;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.Kernel;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.tensor.DeviceMemory;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.TensorScope;

/** The model components shared by training and inference: the embedding, decoder layers, RoPE table and LM head. */
final class Network implements AutoCloseable {
    final ParameterTable table;
    final ModelSpec spec;
    final KernelLibrary library;
    final DeviceMemory memory;
    final Head head;
    private final TensorScope constants = new TensorScope();
    private final DecoderLayer plainLayer;

    /** Null if the model has no adapter. */
    private final LoraLayer loraLayer;

    /** Null if Llama's layer computes all lengths of the model. */
    private final BlockLayer blockLayer;

    private final Arithmetic arithmetic;
    private final DeviceTensor dims;
    private final PositionInputs positions;
    private final Kernel embeddingForward;
    private final Kernel embeddingBackward;

    Network(KernelLibrary library, ParameterTable table, TrainSpec.Precision precision, Arithmetic arithmetic) {
        this.arithmetic = arithmetic;
        this.table = table;
        this.spec = table.spec();
        this.library = library;
        this.memory = library.memory();
        long[] layout = KernelLayout.dims(table.base(), library.upcastsMatmuls(table), arithmetic);
        this.dims = constants.own(memory.integers(layout));
        DeviceTensor eps = constants.own(memory.doubles(spec.rmsNormEps()));
        WeightCast weightCast = new WeightCast(library, precision);
        this.positions = new PositionInputs(library, spec);
        this.plainLayer = new DecoderLayer(library, weightCast, spec, dims, eps);
        this.loraLayer = spec.hasLora() && !spec.needsGeneralBlock(1)
                ? new LoraLayer(library, weightCast, table, dims, eps, constants)
                : null;
        this.blockLayer = spec.needsGeneralBlock(spec.maxPositions())
                ? new BlockLayer(library, weightCast, table, arithmetic, layout, constants)
                : null;
        this.head = new Head(
                library,
                weightCast,
                spec,
                dims,
                eps,
                constants.own(memory.integers(weightCast.isMixedPrecision() ? 1 : 0)),
                Head.chunkRows(spec.vocabSize(), library, precision, arithmetic));
        this.embeddingForward = library.kernel("embedding_forward");
        this.embeddingBackward = library.kernel("embedding_backward");
    }

    /** Selects the layer implementation. A frozen base without its adapter uses the plain layer. */
    Layer layer(DeviceVectors weights, Layer.Positions inputs) {
        if (inputs instanceof BlockLayer.Positions) {
            return blockLayer;
        }
        return weights.isAdapter() ? loraLayer : plainLayer;
    }

    /**
     * Returns the first section with trainable parameters. Section 0 is the embedding, and section i is layer i - 1.
     */
    int firstTrainedSection() {
        return table.vectors().get(0).section();
    }

    DeviceVectors bind(FlatVectors vectors) {
        ParameterTable expected = vectors.table().spec().hasLora() ? table : table.base();
        if (!vectors.table().vectors().equals(expected.vectors())) {
            throw new IllegalArgumentException("the flat vectors and the decoder belong to different models");
        }
        return DeviceVectors.of(library, vectors);
    }

    DeviceTensor ids(MicroBatch batch, TensorScope scope) {
        return scope.own(library.toDevice(batch.ids(), DType.I64, batch.batch(), batch.length()));
    }

    DeviceTensor targets(MicroBatch batch, TensorScope scope) {
        return scope.own(library.toDevice(batch.targets(), DType.I64, batch.batch(), batch.length()));
    }

    /**
     * Builds the positional inputs for a contiguous range of positions.
     *
     * @param general whether the general block computes the pass
     */
    Layer.Positions positionInfo(boolean general, int from, int to, TensorScope scope) {
        return positions.ofRange(general, from, to, scope);
    }

    /** Builds the positional inputs for one position per sequence. */
    Layer.Positions positionInfoAt(boolean general, int[] ids, TensorScope scope) {
        return positions.ofIds(general, ids.length, ids, new long[0], scope);
    }

    /**
     * Builds a batch's positional inputs. Attention is segmented only if needed, since right padding does not affect a
     * causal model.
     */
    Layer.Positions positionInfo(MicroBatch batch, TensorScope scope) {
        RowLayout layout = batch.layout();
        boolean general = spec.needsGeneralBlock(batch.length());
        boolean nonCausal = mixesPositions();
        if (layout.isPacked()) {
            return positions.ofIds(general, batch.batch(), layout.positionIds(), layout.segments(nonCausal), scope);
        }
        return nonCausal && layout.padded()
                ? positions.ofSegmentedRange(batch.length(), layout.segments(true), scope)
                : positions.ofRange(general, 0, batch.length(), scope);
    }

    private Layer.Positions positionInfo(SharedPrompts shared, MicroBatch batch, TensorScope scope) {
        return positions.ofIds(
                spec.needsGeneralBlock(batch.length()), 1, shared.positionIds(batch), shared.segments(), scope);
    }

    /**
     * A batch laid out for a pass.
     *
     * @param batch the input of the layers
     * @param targetTokens the positions for which the LM head computes logits, or null for all
     */
    record PreparedBatch(MicroBatch batch, Layer.Positions positionInfo, TargetTokens targetTokens) {}

    /**
     * Lays out a batch so that each group's shared prompt is computed once. Prompts are not shared if the model is not
     * causal or the rows are packed.
     */
    PreparedBatch prepareBatch(MicroBatch batch, TensorScope scope) {
        long targets = batch.validateAndCountTargets(spec.vocabSize(), MicroBatch.IGNORE_INDEX);
        if (!arithmetic.sharesPrompts() || batch.groupSize() == 0 || targets == 0) {
            return new PreparedBatch(batch, positionInfo(batch, scope), null);
        }
        if (mixesPositions() || batch.layout().isPacked()) {
            return unshared(batch, scope);
        }
        SharedPrompts shared = SharedPrompts.of(batch);
        return new PreparedBatch(
                shared.row(batch), positionInfo(shared, batch, scope), TargetTokens.of(batch, shared.sourceIndices()));
    }

    /**
     * Lays out a batch for the cross-entropy loss. See {@link Arithmetic#sharesExamplePrefixes} for SFT examples.
     *
     * @param targets the number of targets in the batch
     * @param skipMaskedLogits whether the LM head skips masked positions of other batches too
     */
    PreparedBatch prepareForLoss(
            MicroBatch batch, CausalLmLoss loss, long targets, boolean skipMaskedLogits, TensorScope scope) {
        boolean shares = arithmetic.sharesExamplePrefixes() && batch.groupSize() > 0;
        if (loss.ignoreIndex() != MicroBatch.IGNORE_INDEX || targets == 0 || !(shares || skipMaskedLogits)) {
            return new PreparedBatch(batch, positionInfo(batch, scope), null);
        }
        if (!shares || mixesPositions()) {
            return unshared(batch, scope);
        }
        SharedPrompts shared = SharedPrompts.ofExamples(batch);
        MicroBatch row = shared.row(batch);
        return new PreparedBatch(
                row,
                shared.isOneSequence() ? positionInfo(row, scope) : positionInfo(shared, batch, scope),
                TargetTokens.of(batch, shared.sourceIndices()));
    }

    /** Keeps the rows as they are, and selects their targets for the LM head. */
    private PreparedBatch unshared(MicroBatch batch, TensorScope scope) {
        int[] all = IntStream.range(0, batch.tokenCount()).toArray();
        return new PreparedBatch(batch, positionInfo(batch, scope), TargetTokens.of(batch, all));
    }

    boolean skipsMaskedLogits() {
        return arithmetic.skipsMaskedLogits(spec);
    }

    /**
     * Whether the model is non-causal, meaning that a position's output depends on later positions of the same pass.
     */
    boolean mixesPositions() {
        return spec.feedForward().mixesPositions();
    }

    DeviceTensor embed(DeviceTensor ids, DeviceVectors weights, TensorScope scope) {
        RowBlocks rows = weights.embedding();
        DeviceTensor h = scope.own(embeddingForward.callWithList(rows.remainingBlocks(), ids, rows.first(), dims));
        scaleEmbedded(h);
        return h;
    }

    /**
     * Begins a pass. Returns the inputs that its layers take, with the tensors that section 0 carries to them.
     *
     * @param scope owns all tensors that the pass carries
     */
    Layer.Positions begin(
            Layer.Positions inputs, DeviceTensor ids, DeviceTensor embedded, DeviceVectors weights, TensorScope scope) {
        return inputs instanceof BlockLayer.Positions general
                ? blockLayer.begin(general, ids, embedded, weights, scope)
                : inputs;
    }

    /** Adds what the layers have read from section 0 to the gradient of the embedded tokens. */
    void carriedBackward(
            Layer.Positions inputs,
            DeviceTensor ids,
            DeviceTensor gradient,
            DeviceVectors weights,
            GradientTarget target) {
        if (spec.blocks().layerInputs() != null) {
            try (TensorScope scope = new TensorScope()) {
                blockLayer.contextBackward(
                        (BlockLayer.Positions) inputs, embed(ids, weights, scope), gradient, weights, target);
            }
        }
    }

    /** Applies the embedding's multiplier in place, to the embedded tokens or to their gradient. */
    private void scaleEmbedded(DeviceTensor rows) {
        double multiplier = spec.blocks().multipliers().embedding();
        if (multiplier != 1) {
            try (DeviceTensor factor = memory.doubles(multiplier)) {
                library.kernel("scale_in_place").run(rows, factor);
            }
        }
    }

    /** May overwrite {@code gradient}. */
    void embedBackward(DeviceTensor ids, DeviceTensor gradient, DeviceVectors parameterGradients, boolean accumulate) {
        scaleEmbedded(gradient);
        if (spec.blocks().paddingRow() >= 0) {
            try (DeviceTensor row = memory.integers(spec.blocks().paddingRow())) {
                library.kernel("mask_padding_row").run(gradient, ids, row);
            }
        }
        RowBlocks rows = parameterGradients.embedding();
        embeddingBackward
                .callWithList(
                        rows.remainingBlocks(), ids, gradient, rows.first(), dims, library.gradientMode(accumulate))
                .close();
    }

    /** Runs the layers without saving activations, and returns the inputs of the head, which {@code scope} owns. */
    Head.Pass headPass(
            PreparedBatch prepared,
            DeviceVectors weights,
            CausalLmLoss loss,
            TensorScope scope,
            Cancellation cancellation) {
        DeviceTensor h = hiddenStates(prepared.batch(), prepared.positionInfo(), weights, scope, cancellation);
        return new Head.Pass(weights, h, targets(prepared.batch(), scope), loss, cancellation);
    }

    /** Returns the last layer's hidden states, without saving activations for backward. */
    DeviceTensor hiddenStates(MicroBatch batch, DeviceVectors weights, TensorScope scope, Cancellation cancellation) {
        return hiddenStates(batch, positionInfo(batch, scope), weights, scope, cancellation);
    }

    DeviceTensor hiddenStates(
            MicroBatch batch,
            Layer.Positions positionInfo,
            DeviceVectors weights,
            TensorScope scope,
            Cancellation cancellation) {
        DeviceTensor ids = ids(batch, scope);
        DeviceTensor h = embed(ids, weights, scope);
        try (TensorScope carried = new TensorScope()) {
            Layer.Positions inputs = begin(positionInfo, ids, h, weights, carried);
            for (int section = 1; section <= spec.layers(); section++) {
                cancellation.check("layer " + (section - 1));
                DeviceTensor next = scope.own(layer(weights, inputs).forwardNoGrad(weights, section, h, inputs));
                h.close();
                h = next;
            }
        }
        return h;
    }

    /** Frees the copies of weights that generation keeps while a cache is open. */
    void dropCachedWeights() {
        head.dropCachedLmHead();
        if (blockLayer != null) {
            blockLayer.dropCachedWeights();
        }
    }

    @Override
    public void close() {
        constants.close();
    }
}
