package org.steelworks.core.model;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.steelworks.core.spec.Block;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ModuleRole;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.Shape;

/**
 * Lists a model's parameters with their Hugging Face names and their positions in the flat vectors. The layout depends
 * only on the {@link ModelSpec}. Within a vector, parameters follow the {@link LayerPart} order that the kernels
 * expect. Query, key and value are adjacent so that one matmul computes all three, and so are gate and up.
 *
 * <p>For a model with a LoRA adapter, the table lists only the adapter, so nothing else gets gradients, buckets or
 * checkpoint entries. The frozen parameters are in {@link #base}.
 */
public final class ParameterTable {
    public static final String EMBEDDING = "model.embed_tokens.weight";

    /** The projection of the embedded tokens for {@link BlockSpec.LayerInputs}, and the gain of its norm. */
    public static final String CONTEXT_PROJECTION = "model.per_layer_model_projection.weight";

    public static final String CONTEXT_GAIN = "model.per_layer_projection_norm.weight";

    /**
     * The name of a layer's own embedding inside that layer. transformers has one matrix {@code model.} with this name,
     * in which the layers' columns lie side by side.
     */
    public static final String LAYER_EMBEDDING = "embed_tokens_per_layer.weight";

    /** The fp32 elements that one buffer holds: just under 2 GiB. */
    private static final long MAX_VECTOR_ELEMENTS = (Integer.MAX_VALUE - AlignedBuffers.ALIGNMENT) / Float.BYTES;

    private final long maxVectorElements;
    private final List<ParameterPiece> pieces = new ArrayList<>();
    private final ModelSpec spec;
    private final List<FlatVector> vectors = new ArrayList<>();
    private final List<Parameter> parameters = new ArrayList<>();
    private final Map<String, Parameter> byName = new HashMap<>();
    private final Map<LayerPart, Long> partLengths = new EnumMap<>(LayerPart.class);

    private final ParameterTable base;

    private ParameterTable(ModelSpec spec, long maxVectorElements) {
        this.base = spec.hasLora() ? of(spec.base(), maxVectorElements) : this;
        this.maxVectorElements = maxVectorElements;
        this.spec = spec;
    }

    public static ParameterTable of(ModelSpec spec) {
        return of(spec, MAX_VECTOR_ELEMENTS);
    }

    /**
     * Builds the table with a custom size above which the embedding and head are split, so that tests can split small
     * models.
     */
    public static ParameterTable of(ModelSpec spec, long maxVectorElements) {
        ParameterTable table = new ParameterTable(spec, maxVectorElements);
        if (spec.hasLora()) {
            for (int layer = 0; layer < spec.layers(); layer++) {
                table.addAdapter(layer);
            }
            return table;
        }
        table.addEmbedding();
        for (int layer = 0; layer < spec.layers(); layer++) {
            table.addLayer(layer);
        }
        table.addHead();
        return table;
    }

    /** Returns the table of another model, whose embedding and head are split above the same size. */
    public ParameterTable withSpec(ModelSpec other) {
        return of(other, maxVectorElements);
    }

    public ModelSpec spec() {
        return spec;
    }

    /** Returns the table of the model without its adapter, or this table if there is no adapter. */
    public ParameterTable base() {
        return base;
    }

    /** Returns the number of sections: one for the embedding, one per decoder layer and one for the LM head. */
    public int sections() {
        return spec.layers() + 2;
    }

    /** Returns the non-empty vectors ordered by section. The embedding comes first, and a layer's follow their kinds. */
    public List<FlatVector> vectors() {
        return List.copyOf(vectors);
    }

    /** Returns the length of the longest flat vector, in elements. */
    public long maxVectorLength() {
        return vectors().stream().mapToLong(FlatVector::length).max().orElse(0);
    }

    /** Returns the first vector of a section and kind, or null if there is none. */
    public FlatVector vector(int section, VectorKind kind) {
        for (FlatVector vector : vectors) {
            if (vector.section() == section && vector.kind() == kind) {
                return vector;
            }
        }
        return null;
    }

    /** Returns the vectors that hold a parameter. Only a large embedding or head has several. */
    public List<FlatVector> vectorsOf(String name) {
        Parameter parameter = byName.get(name);
        return pieces.stream()
                .dropWhile(piece -> !piece.parameter().equals(parameter))
                .takeWhile(piece -> piece.parameter().equals(parameter))
                .map(piece -> vectors.get(piece.vector()))
                .toList();
    }

    /** Parameters in order of vector and offset. */
    public List<Parameter> parameters() {
        return List.copyOf(parameters);
    }

    /** Returns the pieces of all parameters, ordered by vector and offset. */
    public List<ParameterPiece> pieces() {
        return List.copyOf(pieces);
    }

    /** The parameter of that Hugging Face name, or null. */
    public Parameter find(String name) {
        return byName.get(name);
    }

    /**
     * Returns the number of elements that a part has in each decoder layer, or 0 if the model lacks it. Only for models
     * whose layers are all alike.
     */
    public long length(LayerPart part) {
        return partLengths.getOrDefault(part, 0L);
    }

    /** Whether a parameter is a matrix of a decoder layer, and no embedding. Muon updates these parameters. */
    public boolean isLayerMatrix(Parameter parameter) {
        FlatVector vector = vectors.get(parameter.vector());
        return parameter.shape().rank() == 2
                && vector.section() >= 1
                && vector.section() <= spec.layers()
                && vector.kind() != VectorKind.LOOKUP;
    }

    /** Whether a tensor is a buffer in transformers. Its gradient is zero, and the optimizer never changes it. */
    public boolean isBuffer(Parameter parameter) {
        BlockSpec blocks = spec.blocks();
        return blocks.has(ModuleRole.LAYER_SCALAR)
                && LoraSpec.matches(blocks.name(ModuleRole.LAYER_SCALAR), parameter.name());
    }

    /** Number of trainable elements. */
    public long elements() {
        return vectors.stream().mapToLong(FlatVector::length).sum();
    }

    /**
     * Adds a layer's LoRA A matrices, followed by its B matrices. As in PEFT, A is initialized uniformly within plus or
     * minus 1 / sqrt(in_features), and B is zero.
     */
    private void addAdapter(int layer) {
        List<String> modules = LoraSpec.supportedModules(spec, layer, layer + 1).stream()
                .filter(spec.lora()::adapts)
                .toList();
        int rank = spec.lora().rank();
        SectionBuilder section = new SectionBuilder(layer + 1);
        for (String module : modules) {
            long inFeatures = base.find(module + ".weight").shape().extent(1);
            Parameter.Init init = new Parameter.Init(0, 1 / StrictMath.sqrt(3.0 * inFeatures), true);
            section.add(VectorKind.FP32, module + LoraAdapter.A_SUFFIX, Shape.of(rank, inFeatures), init);
        }
        for (String module : modules) {
            long outFeatures = base.find(module + ".weight").shape().extent(0);
            section.add(
                    VectorKind.FP32, module + LoraAdapter.B_SUFFIX, Shape.of(outFeatures, rank), Parameter.Init.ZERO);
        }
        section.close();
    }

    private void addEmbedding() {
        SectionBuilder section = new SectionBuilder(0);
        section.add(VectorKind.FP32, EMBEDDING, Shape.of(spec.vocabSize(), spec.hiddenSize()), embeddingInit());
        section.close();
        BlockSpec.LayerInputs inputs = spec.blocks().layerInputs();
        if (inputs != null) {
            Shape projection = Shape.of((long) spec.layers() * inputs.size(), spec.hiddenSize());
            section.addAsVector(VectorKind.MATMUL, CONTEXT_PROJECTION, projection, linearInit());
            section.addAsVector(VectorKind.FP32, CONTEXT_GAIN, Shape.of(inputs.size()), gainInit());
        }
    }

    private void addLayer(int layer) {
        String prefix = LoraSpec.module(layer, "");
        SectionBuilder section = new SectionBuilder(layer + 1);
        Block mixer = Block.mixer(spec, layer);
        addTensors(section, prefix, mixer);
        addLinears(section, prefix, mixer.inputs(), LayerPart.QKV, LayerPart.QKV_BIAS);
        addLinears(section, prefix, List.of(mixer.output()), LayerPart.OUTPUT, LayerPart.OUTPUT_BIAS);
        Block mlp = Block.mlp(spec, layer);
        addTensors(section, prefix, mlp);
        if (spec.feedForward().isSwiGlu()) {
            addLinears(section, prefix, mlp.inputs(), LayerPart.MLP_IN, LayerPart.MLP_IN_BIAS);
            addLinears(section, prefix, List.of(mlp.output()), LayerPart.MLP_OUT, LayerPart.MLP_OUT_BIAS);
        } else {
            addFeedForward(section, prefix + "mlp.");
            addMixture(section, prefix + "mlp.");
        }
        Block.ofLayerInput(spec, layer).ifPresent(block -> addLayerInput(section, prefix, block));
        if (spec.blocks().has(ModuleRole.LAYER_SCALAR)) {
            String name = prefix + spec.blocks().name(ModuleRole.LAYER_SCALAR);
            section.add(LayerPart.LAYER_SCALAR, name, Shape.of(1), Parameter.Init.ONE);
        }
        section.close();
    }

    private void addLayerInput(SectionBuilder section, String prefix, Block block) {
        addTensors(section, prefix, block);
        addLinears(section, prefix, block.inputs(), LayerPart.LAYER_INPUT_IN, LayerPart.LAYER_INPUT_IN);
        addLinears(section, prefix, List.of(block.output()), LayerPart.LAYER_INPUT_OUT, LayerPart.LAYER_INPUT_OUT);
        BlockSpec.LayerInputs inputs = Objects.requireNonNull(spec.blocks().layerInputs());
        Shape shape = Shape.of((long) spec.vocabSize() + inputs.spareRows(), inputs.size());
        section.add(LayerPart.LAYER_EMBEDDING, prefix + LAYER_EMBEDDING, shape, embeddingInit());
    }

    private void addLinears(
            SectionBuilder section, String prefix, List<Block.Linear> linears, LayerPart weights, LayerPart biases) {
        for (Block.Linear linear : linears) {
            String name = prefix + linear.name();
            section.add(weights, name + ".weight", Shape.of(linear.outFeatures(), linear.inFeatures()), linearInit());
            if (linear.hasBias()) {
                section.add(biases, name + ".bias", Shape.of(linear.outFeatures()), Parameter.Init.ZERO);
            }
        }
    }

    /** Adds a block's norms and the parameters of its core. */
    private void addTensors(SectionBuilder section, String prefix, Block block) {
        List<Block.Tensor> tensors = new ArrayList<>(block.coreParameters());
        block.preNorm().ifPresent(tensors::add);
        block.postNorm().ifPresent(tensors::add);
        for (Block.Tensor tensor : tensors) {
            section.add(part(tensor.role()), prefix + tensor.name(), tensor.shape(), init(tensor));
        }
    }

    private static LayerPart part(ModuleRole role) {
        return switch (role) {
            case MIXER_PRE_NORM -> LayerPart.INPUT_GAIN;
            case MIXER_POST_NORM -> LayerPart.MIXER_OUTPUT_GAIN;
            case MLP_PRE_NORM -> LayerPart.POST_ATTENTION_GAIN;
            case MLP_POST_NORM -> LayerPart.MLP_OUTPUT_GAIN;
            case LAYER_INPUT_POST_NORM -> LayerPart.LAYER_INPUT_GAIN;
            case QUERY_NORM -> LayerPart.QUERY_GAIN;
            case KEY_NORM -> LayerPart.KEY_GAIN;
            default -> LayerPart.CORE;
        };
    }

    /** The initialization of transformers. */
    private Parameter.Init init(Block.Tensor tensor) {
        return switch (tensor.role()) {
            case CONV_TAPS, DELTA_TAPS -> tensor.shape().rank() == 1 ? Parameter.Init.ZERO : linearInit();
            case DELTA_LOG_RATE -> Parameter.Init.logOfUniform(0.01, 16);
            case DELTA_STEP_BIAS, DELTA_NORM -> Parameter.Init.ONE;
            default -> gainInit();
        };
    }

    /**
     * Adds one of Steel-LLM's variants of the MLP. The corresponding matrices of all experts are next to each other, so
     * that one plain or batched matmul computes them all.
     */
    private void addFeedForward(SectionBuilder section, String prefix) {
        int d = spec.hiddenSize();
        int intermediateSize = spec.feedForward().innerSize();
        boolean senet = spec.feedForward().mlp() == MlpKind.SENET;
        addPerExpert(
                section,
                LayerPart.MLP_IN,
                prefix,
                senet ? "gate_up_proj.weight" : "gate_proj.weight",
                Shape.of(intermediateSize, d));
        addPerExpert(section, LayerPart.MLP_IN, prefix, "up_proj.weight", Shape.of(intermediateSize, d));
        if (senet) {
            addPerExpert(section, LayerPart.MLP_OUT, prefix, "gate_down_proj.weight", Shape.of(d, intermediateSize));
        }
        addPerExpert(section, LayerPart.MLP_OUT, prefix, "down_proj.weight", Shape.of(d, intermediateSize));
    }

    private void addPerExpert(SectionBuilder section, LayerPart part, String prefix, String name, Shape shape) {
        if (spec.feedForward().kind() == FeedForwardKind.RAW) {
            section.add(part, prefix + name, shape, linearInit());
            return;
        }
        for (int expert = 0; expert < spec.feedForward().experts(); expert++) {
            section.add(part, prefix + "experts." + expert + "." + name, shape, linearInit());
        }
    }

    /**
     * Adds the MoE router parameters with Steel-LLM's initialization: standard deviation 1 for {@code score}, 1 /
     * sqrt(hidden size) for {@code phi}, and the constant 1 for {@code scale}.
     */
    private void addMixture(SectionBuilder section, String prefix) {
        int d = spec.hiddenSize();
        int experts = spec.feedForward().experts();
        int slots = spec.feedForward().slotsPerExpert();
        switch (spec.feedForward().kind()) {
            case RAW -> {}
            case SOFTMOE_V1 -> {
                section.add(LayerPart.ROUTER, prefix + "gating.weight", Shape.of(experts, d), linearInit());
                section.add(LayerPart.ROUTER_BIAS, prefix + "gating.bias", Shape.of(experts), Parameter.Init.ZERO);
            }
            case SOFTMOE_V2 ->
                section.add(
                        LayerPart.ROUTER,
                        prefix + "score",
                        Shape.of(d, (long) experts * slots),
                        new Parameter.Init(0, 1));
            case SOFTMOE_V3 -> {
                section.add(
                        LayerPart.PHI,
                        prefix + "phi",
                        Shape.of(d, experts, slots),
                        new Parameter.Init(0, 1 / StrictMath.sqrt(d)));
                section.add(LayerPart.PHI_SCALE, prefix + "scale", Shape.of(1), Parameter.Init.ONE);
            }
        }
    }

    private void addHead() {
        SectionBuilder section = new SectionBuilder(spec.layers() + 1);
        if (!spec.tied()) {
            section.add(
                    VectorKind.MATMUL, "lm_head.weight", Shape.of(spec.vocabSize(), spec.hiddenSize()), linearInit());
        }
        section.add(VectorKind.FP32, spec.finalNormWeight(), Shape.of(spec.hiddenSize()), gainInit());
        section.close();
    }

    private Parameter.Init linearInit() {
        return new Parameter.Init(0, spec.initializerRange());
    }

    private Parameter.Init embeddingInit() {
        return linearInit().withZeroRow(spec.blocks().paddingRow());
    }

    private Parameter.Init gainInit() {
        return new Parameter.Init(1 - spec.blocks().gainOffset(), 0);
    }

    /** Collects one section's parameters by kind, then lays its vectors out. */
    private final class SectionBuilder {
        private record Entry(String name, Shape shape, Parameter.Init init) {}

        private final int section;
        private final Map<VectorKind, List<Entry>> entries = new EnumMap<>(VectorKind.class);
        private final Map<LayerPart, List<Entry>> parts = new EnumMap<>(LayerPart.class);

        SectionBuilder(int section) {
            this.section = section;
        }

        void add(VectorKind kind, String name, Shape shape, Parameter.Init init) {
            entries.computeIfAbsent(kind, k -> new ArrayList<>()).add(new Entry(name, shape, init));
        }

        void add(LayerPart part, String name, Shape shape, Parameter.Init init) {
            parts.computeIfAbsent(part, p -> new ArrayList<>()).add(new Entry(name, shape, init));
        }

        /** Lays out a parameter at once, as a vector of its own. */
        void addAsVector(VectorKind kind, String name, Shape shape, Parameter.Init init) {
            layOut(kind, List.of(new Entry(name, shape, init)));
        }

        void close() {
            parts.forEach((part, partEntries) -> {
                partEntries.forEach(entry -> add(part.kind(), entry.name, entry.shape, entry.init));
                partLengths.put(
                        part,
                        partEntries.stream()
                                .mapToLong(entry -> entry.shape.elements())
                                .sum());
            });
            for (Map.Entry<VectorKind, List<Entry>> kind : entries.entrySet()) {
                Entry firstEntry = kind.getValue().get(0);
                boolean isEmbeddingOrHead = section == 0 || section == spec.layers() + 1;
                if (isEmbeddingOrHead
                        && firstEntry.shape.rank() == 2
                        && firstEntry.shape.elements() > maxVectorElements) {
                    layOutInBlocks(kind.getKey(), firstEntry);
                } else {
                    layOut(kind.getKey(), kind.getValue());
                }
            }
        }

        private void layOut(VectorKind kind, List<Entry> kindEntries) {
            int ordinal = vectors.size();
            long offset = 0;
            for (Entry entry : kindEntries) {
                long length = entry.shape.elements();
                pieces.add(new ParameterPiece(register(entry, offset), 0, ordinal, offset, length));
                offset += length;
            }
            vectors.add(new FlatVector(ordinal, section, kind, offset));
        }

        /**
         * Splits a matrix into blocks of whole rows, each at most half the limit. Bit-exact results and stored
         * checkpoints depend on this split.
         */
        private void layOutInBlocks(VectorKind kind, Entry matrix) {
            Parameter parameter = register(matrix, 0);
            long width = matrix.shape.extent(1);
            long blockElements = Math.max(1, maxVectorElements / 2 / width) * width;
            for (long first = 0; first < parameter.length(); first += blockElements) {
                long length = Math.min(blockElements, parameter.length() - first);
                pieces.add(new ParameterPiece(parameter, first, vectors.size(), 0, length));
                vectors.add(new FlatVector(vectors.size(), section, kind, length));
            }
        }

        /** Registers a parameter that starts in the next vector. */
        private Parameter register(Entry entry, long offset) {
            Parameter parameter = new Parameter(entry.name, entry.shape, vectors.size(), offset, entry.init);
            parameters.add(parameter);
            byName.put(entry.name, parameter);
            return parameter;
        }
    }
}
