package org.steelworks.checkpoint.gguf;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.steelworks.checkpoint.huggingface.JoinedEmbeddings;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.family.GgufMapping;
import org.steelworks.core.family.GgufMapping.Feature;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.Block;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ModuleRole;
import org.steelworks.core.tensor.Shape;

/** Gives a model's parameters their GGUF names, types, order and values. Weights are read only when a tensor is read. */
final class GgufTensors {

    static final int CHUNK_ELEMENTS = 1 << 18;
    private static final String WEIGHT = ".weight";

    private final ModelSpec spec;
    private final GgufMapping mapping;
    private final ParameterTable table;
    private final JoinedEmbeddings joined;
    private final WeightSource weights;
    private final int chunkElements;
    private final Set<String> matrices = new HashSet<>();
    private final List<GgufTensor> tensors = new ArrayList<>();

    private GgufTensors(GgufArchitecture architecture, WeightSource weights, int chunkElements) {
        this.spec = architecture.spec();
        this.mapping = architecture.mapping();
        this.table = ParameterTable.of(spec);
        this.joined = new JoinedEmbeddings(table);
        this.weights = joined.joining(weights);
        this.chunkElements = chunkElements;
    }

    /** Returns the tensors, sorted by name. Vectors and convolutions stay in f32. */
    static List<GgufTensor> of(GgufArchitecture architecture, WeightSource weights, GgufType type, int chunkElements) {
        GgufTensors all = new GgufTensors(architecture, weights, chunkElements);
        all.addParameters();
        architecture.rope().divisors().forEach(all::addConstants);
        all.chooseTypes(architecture, type);
        all.tensors.sort(Comparator.comparing(GgufTensor::name));
        return all.tensors;
    }

    private void chooseTypes(GgufArchitecture architecture, GgufType type) {
        TensorTypeRule rule = new TensorTypeRule(
                type, architecture, tensors.stream().map(GgufTensor::name).toList());
        tensors.replaceAll(tensor -> matrices.contains(tensor.name())
                ? tensor.withType(rule.ofMatrix(
                        tensor.name(), tensor.shape().extent(0), tensor.shape().extent(1)))
                : tensor);
    }

    private void addConstants(String name, List<Double> values) {
        tensors.add(new GgufTensor(
                name,
                Shape.of(values.size()),
                TensorType.F32,
                values.size(),
                (first, out) -> values.forEach(value -> out.putFloat(value.floatValue()))));
    }

    private void addParameters() {
        Parameter embedding = table.find("model.embed_tokens.weight");
        tensors.add(whole("token_embd.weight", embedding));
        if (!spec.tied() || mapping.has(Feature.SEPARATE_HEAD)) {
            tensors.add(whole("output.weight", spec.tied() ? embedding : table.find("lm_head.weight")));
        }
        tensors.add(gain(whole(mapping.name(ModuleRole.FINAL_NORM) + WEIGHT, table.find(spec.finalNormWeight()))));
        for (int layer = 0; layer < spec.layers(); layer++) {
            for (Block block : Block.of(spec, layer)) {
                addBlock(layer, block);
            }
            if (spec.blocks().has(ModuleRole.LAYER_SCALAR)) {
                String name = LoraSpec.module(layer, spec.blocks().name(ModuleRole.LAYER_SCALAR));
                tensors.add(
                        whole("blk." + layer + "." + mapping.name(ModuleRole.LAYER_SCALAR) + WEIGHT, table.find(name)));
            }
        }
        joined.matrix().ifPresent(embeddings -> {
            tensors.add(rows(TensorTypeRule.LAYER_EMBEDDINGS, embeddings, 0, spec.vocabSize()));
            tensors.add(whole(TensorTypeRule.CONTEXT_PROJECTION, table.find(ParameterTable.CONTEXT_PROJECTION)));
            tensors.add(gain(whole("per_layer_proj_norm.weight", table.find(ParameterTable.CONTEXT_GAIN))));
        });
    }

    private void addBlock(int layer, Block block) {
        List<Block.Tensor> own = new ArrayList<>(block.coreParameters());
        block.preNorm().ifPresent(own::add);
        block.postNorm().ifPresent(own::add);
        for (Block.Tensor tensor : own) {
            add(
                    layer,
                    tensor.role(),
                    tensor.name().substring(spec.blocks().name(tensor.role()).length()));
        }
        for (Block.Linear linear : block.linears()) {
            add(layer, linear.role(), WEIGHT);
            if (linear.hasBias()) {
                add(layer, linear.role(), ".bias");
            }
        }
    }

    private void add(int layer, ModuleRole role, String suffix) {
        Parameter parameter = table.find(LoraSpec.module(layer, spec.blocks().name(role)) + suffix);
        String prefix = "blk." + layer + ".";
        if (role == ModuleRole.GATE_UP && !mapping.has(Feature.FUSED_MLP)) {
            long half = parameter.shape().extent(0) / 2;
            tensors.add(rows(prefix + mapping.name(ModuleRole.GATE) + suffix, parameter, 0, half));
            tensors.add(rows(prefix + mapping.name(ModuleRole.UP) + suffix, parameter, half, half));
        } else {
            tensors.add(transformed(role, whole(prefix + mapping.name(role) + suffix, parameter)));
        }
    }

    private GgufTensor transformed(ModuleRole role, GgufTensor tensor) {
        BlockSpec.DeltaRule rule = spec.blocks().deltaRule();
        int headSize = spec.attention().headSize();
        return switch (role) {
            case MIXER_PRE_NORM, MIXER_POST_NORM, MLP_PRE_NORM, MLP_POST_NORM, KEY_NORM -> gain(tensor);
            case QUERY_NORM -> gain(tensor).map(gain -> gain * mapping.queryFactor());
            case QUERY, KEY ->
                mapping.has(Feature.ADJACENT_PAIRS)
                        ? tensor.reorderRows(headSize, row -> row / 2 + row % 2 * (headSize / 2))
                        : tensor;
            case DELTA_QUERY_KEY_VALUE, DELTA_TAPS -> {
                // all heads have one size, and the values follow the queries and keys
                int before = 2 * rule.keyHeads();
                yield tensor.reorderGroups(
                        rule.valueSize(), head -> head < before ? head : before + valueHead(head - before));
            }
            case DELTA_GATE -> tensor.reorderGroups(rule.valueSize(), this::valueHead);
            case DELTA_STRENGTH, DELTA_STEP, DELTA_STEP_BIAS -> tensor.reorderGroups(1, this::valueHead);
            case DELTA_LOG_RATE -> tensor.reorderGroups(1, this::valueHead).map(logRate -> -StrictMath.exp(logRate));
            case DELTA_OUT -> tensor.reorderColumns(rule.valueSize(), this::valueHead);
            default -> tensor;
        };
    }

    /**
     * The model's index of a value head of the file. In llama.cpp the value heads cycle through the key heads. In
     * transformers, consecutive ones share a key head.
     */
    private int valueHead(int index) {
        BlockSpec.DeltaRule rule = spec.blocks().deltaRule();
        return index % rule.keyHeads() * (rule.valueHeads() / rule.keyHeads()) + index / rule.keyHeads();
    }

    /** llama.cpp stores the gain of a norm, without an offset. */
    private GgufTensor gain(GgufTensor tensor) {
        float offset = spec.blocks().gainOffset();
        return offset == 0 ? tensor : tensor.map(weight -> weight + offset);
    }

    private GgufTensor whole(String name, Parameter parameter) {
        return rows(name, parameter, 0, parameter.shape().extent(0));
    }

    /** Some rows of a parameter. The taps of a convolution lose their middle axis, whose length is 1. */
    private GgufTensor rows(String name, Parameter parameter, long firstRow, long rows) {
        int rank = parameter.shape().rank();
        int rowLength = Math.toIntExact(parameter.length() / parameter.shape().extent(0));
        if (rank == 2) {
            matrices.add(name);
        }
        return new GgufTensor(
                name,
                rank == 1 ? Shape.of(rows) : Shape.of(rows, rowLength),
                TensorType.F32,
                Math.max(1, chunkElements / rowLength) * rowLength,
                (first, out) -> weights.read(parameter, firstRow * rowLength + first, out));
    }
}
