package org.steelworks.core.family;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.family.GgufMapping.Feature;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ModuleRole;

/**
 * The dense text model of Gemma 4. Its last layers read the keys and values of earlier ones, each layer has its own
 * embedding, and full attention has larger heads.
 */
final class Gemma4Family extends BlockFamily {
    private static final String DEFAULTS = """
            {"vocab_size": 262144, "hidden_size": 2304, "intermediate_size": 9216, "num_hidden_layers": 30,
             "num_attention_heads": 8, "num_key_value_heads": 4, "head_dim": 256, "global_head_dim": 512,
             "max_position_embeddings": 131072, "pad_token_id": 0, "eos_token_id": 1, "bos_token_id": 2,
             "tie_word_embeddings": true, "sliding_window": 512, "vocab_size_per_layer_input": 262144,
             "hidden_size_per_layer_input": 256,
             "rope_parameters": {"sliding_attention": {"rope_theta": 1e4},
                                 "full_attention": {"rope_type": "proportional", "rope_theta": 1e6,
                                                    "partial_rotary_factor": 0.25}}}""";
    private static final String HEAD_SIZE = "head_dim";
    private static final String FULL_HEAD_SIZE = "global_head_dim";
    private static final String PER_LAYER = "per_layer_config";
    private static final String READERS = "num_kv_shared_layers";
    private static final String WIDE_MLP = "use_double_wide_mlp";
    private static final String INPUT_SIZE = "hidden_size_per_layer_input";
    private static final String INPUT_ROWS = "vocab_size_per_layer_input";
    private static final String CAP = "final_logit_softcapping";
    private static final String BIDIRECTIONAL = "use_bidirectional_attention";

    Gemma4Family() {
        super("gemma4_text", "Gemma4ForCausalLM", DEFAULTS);
    }

    @Override
    ConfigKeys withSharedNames(ConfigKeys given) {
        refuseOtherModels(given);
        ConfigKeys keys = given.without("hidden_act");
        if (!keys.has(PER_LAYER) && !keys.isNull(PER_LAYER)) {
            return keys;
        }
        Map<LayerType, Integer> sizes = headSizesByType(keys);
        int fullSize = sizes.getOrDefault(LayerType.FULL_ATTENTION, 0);
        return keys.without(PER_LAYER)
                .with(FULL_HEAD_SIZE, IntNode.valueOf(fullSize))
                .with(HEAD_SIZE, IntNode.valueOf(sizes.getOrDefault(LayerType.SLIDING_ATTENTION, fullSize)));
    }

    private static void refuseOtherModels(ConfigKeys keys) {
        if (keys.bool("enable_moe_block", false)) {
            throw keys.invalid("enable_moe_block", Unsupported.EXPERTS);
        }
        if (keys.bool("attention_k_eq_v", false)) {
            throw keys.invalid("attention_k_eq_v", "layers whose keys are their values are not supported");
        }
        // The value "vision" concerns only the tokens of images.
        if (keys.get(BIDIRECTIONAL).asText().equals("all")) {
            throw keys.invalid(BIDIRECTIONAL, "only causal attention is supported");
        }
    }

    /** Reads {@code per_layer_config}, which replaces {@code global_head_dim}. */
    private static Map<LayerType, Integer> headSizesByType(ConfigKeys keys) {
        if (keys.has(PER_LAYER) && !keys.get(PER_LAYER).isObject()) {
            throw keys.invalid(PER_LAYER, "an object with the numbers of layers as its keys is expected");
        }
        List<LayerType> types = types(keys);
        int usual = keys.positiveInteger(HEAD_SIZE, 0);
        Map<Integer, Integer> overrides = new HashMap<>();
        for (Map.Entry<String, JsonNode> layer : keys.get(PER_LAYER).properties()) {
            if (!layer.getKey().matches("[0-9]{1,4}") || Integer.parseInt(layer.getKey()) >= types.size()) {
                throw keys.nested(PER_LAYER).invalid(layer.getKey(), "set", "the model has no such layer");
            }
            ConfigKeys own = keys.nested(PER_LAYER).nested(layer.getKey());
            for (Map.Entry<String, JsonNode> setting : layer.getValue().properties()) {
                if (!setting.getKey().equals(HEAD_SIZE) && !setting.getValue().equals(keys.get(setting.getKey()))) {
                    throw own.invalid(setting.getKey(), "only " + HEAD_SIZE + " may differ between layers");
                }
            }
            overrides.put(Integer.parseInt(layer.getKey()), own.positiveInteger(HEAD_SIZE, usual));
        }
        Map<LayerType, Integer> sizes = new EnumMap<>(LayerType.class);
        for (int layer = 0; layer < types.size(); layer++) {
            Integer size = overrides.getOrDefault(layer, usual);
            if (!sizes.computeIfAbsent(types.get(layer), type -> size).equals(size)) {
                throw keys.invalid(
                        PER_LAYER,
                        "set",
                        "all layers of type " + types.get(layer).key() + " need one " + HEAD_SIZE);
            }
        }
        return sizes;
    }

    /** transformers gives the last layer full attention, whatever the configuration says. */
    private static List<LayerType> types(ConfigKeys keys) {
        List<LayerType> types = new ArrayList<>(LayerConfig.types(
                keys,
                LayerConfig.fullAttentionEvery(6, LayerType.SLIDING_ATTENTION),
                LayerType.FULL_ATTENTION,
                LayerType.SLIDING_ATTENTION));
        if (!types.isEmpty()) {
            types.set(types.size() - 1, LayerType.FULL_ATTENTION);
        }
        return types;
    }

    @Override
    void describe(ConfigKeys keys, ModelSpec.Builder model, BlockSpec.Builder blocks) {
        List<LayerType> types = types(keys);
        ConfigKeys ropes = RopeConfig.requireByLayerType(keys, types);
        int fullSize = keys.positiveInteger(FULL_HEAD_SIZE, 0);
        if (fullSize % 2 != 0) {
            throw keys.invalid(FULL_HEAD_SIZE, "an even number is expected, because RoPE rotates pairs");
        }
        model.qkNorm(true)
                .attentionBias(attentionBias(keys))
                .window(LayerConfig.window(keys, types))
                .rope(RopeConfig.readOf(LayerType.FULL_ATTENTION, ropes, 1e6));
        GemmaModules.describe(keys, blocks)
                .layerTypes(types)
                .slidingRope(RopeConfig.readOf(LayerType.SLIDING_ATTENTION, ropes, 1e4))
                .name(ModuleRole.LAYER_SCALAR, "layer_scalar")
                .with(BlockSpec.Option.VALUE_NORM)
                .multipliers(new BlockSpec.Multipliers(StrictMath.sqrt(keys.integer("hidden_size", 0)), 1, 1, 1))
                .fullHeadSize(fullSize)
                .sharedKeys(sharedKeys(keys, types))
                .layerInputs(layerInputs(keys))
                .logitCap(keys.has(CAP) ? keys.positive(CAP, 0) : 0);
    }

    private static BlockSpec.@Nullable SharedKeys sharedKeys(ConfigKeys keys, List<LayerType> types) {
        int readers = keys.integer(READERS, 0);
        if (readers == 0) {
            return null;
        }
        if (readers < 0
                || readers >= types.size()
                || !types.subList(0, types.size() - readers).containsAll(types)) {
            throw keys.invalid(READERS, "a layer of each type must precede the layers that share keys and values");
        }
        return new BlockSpec.SharedKeys(readers, keys.bool(WIDE_MLP, false));
    }

    private static BlockSpec.@Nullable LayerInputs layerInputs(ConfigKeys keys) {
        if (keys.isNull(INPUT_SIZE) || keys.integer(INPUT_SIZE, 0) == 0) {
            return null;
        }
        int vocabSize = keys.positiveInteger("vocab_size", 0);
        int rows = keys.positiveInteger(INPUT_ROWS, 0);
        if (rows < vocabSize) {
            throw keys.invalid(
                    INPUT_ROWS, "each token needs a row, so at least vocab_size " + vocabSize + " is expected");
        }
        return new BlockSpec.LayerInputs(keys.integer(INPUT_SIZE, 0), rows - vocabSize);
    }

    @Override
    void write(ModelSpec spec, ObjectNode config) {
        BlockSpec blocks = spec.blocks();
        BlockSpec.SharedKeys shared = blocks.sharedKeys();
        BlockSpec.LayerInputs inputs = blocks.layerInputs();
        GemmaModules.write(spec, config);
        config.put(FULL_HEAD_SIZE, blocks.fullHeadSize())
                .put(READERS, shared == null ? 0 : shared.layers())
                .put(WIDE_MLP, shared != null && shared.widensMlp())
                .put(INPUT_SIZE, inputs == null ? 0 : inputs.size())
                .put(INPUT_ROWS, spec.vocabSize() + (inputs == null ? 0 : inputs.spareRows()))
                .put(CAP, blocks.logitCap() == 0 ? null : Double.valueOf(blocks.logitCap()));
        LayerConfig.writeTypes(spec, config);
        LayerConfig.writeWindow(spec, config);
        RopeConfig.writeByLayerType(spec, config);
    }

    /** {@code per_layer_config} overrides the other keys, so it is removed once it no longer describes the layers. */
    @Override
    void completeExport(ModelSpec spec, ObjectNode config) {
        super.completeExport(spec, config);
        if (config.has(PER_LAYER) && !statesHeadSizes(spec, config)) {
            config.remove(PER_LAYER);
            config.put(HEAD_SIZE, spec.attention().headSize())
                    .put(FULL_HEAD_SIZE, spec.blocks().fullHeadSize());
        }
    }

    private static boolean statesHeadSizes(ModelSpec spec, ObjectNode config) {
        try {
            ModelSpec stated = ModelFamilies.read(config.deepCopy().put("model_type", spec.family()));
            return IntStream.range(0, spec.layers())
                    .allMatch(layer -> stated.attentionOf(layer).equals(spec.attentionOf(layer)));
        } catch (IllegalArgumentException otherLayers) {
            return false;
        }
    }

    @Override
    public GgufMapping gguf(ModelSpec spec) {
        GgufMapping mapping = new GgufMapping(
                        "gemma4",
                        Feature.CUSTOM_HEAD_DIM,
                        Feature.WINDOWS,
                        Feature.LAYER_SIZES,
                        Feature.MERGES,
                        Feature.OLLAMA_RENDERS,
                        Feature.REQUIRED_ROPE_DIVISORS)
                .needsLayers(spec, LayerType.SLIDING_ATTENTION)
                .printing(
                        "<|channel>",
                        "<channel|>",
                        "<|tool_call>",
                        "<tool_call|>",
                        "<|tool_response>",
                        "<tool_response|>",
                        "<|\"|>");
        // llama.cpp takes the keys from the last two layers that have any, whatever their types are.
        int own = (int) IntStream.range(0, spec.layers())
                .filter(layer -> !spec.readsKeys(layer))
                .count();
        for (int layer = own; layer < spec.layers(); layer++) {
            int source = own - (spec.layerType(layer) == LayerType.SLIDING_ATTENTION ? 2 : 1);
            mapping.refuseIf(
                    source != spec.keySource(layer),
                    "this " + READERS + ", because the last two layers with keys must be a sliding_attention and a"
                            + " full_attention layer, in that order");
        }
        return mapping;
    }
}
