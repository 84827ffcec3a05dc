package org.steelworks.core.family;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ModuleRole;

/** Granite 4.0 without experts and Mamba layers. It is Granite with one input matrix in the MLP, and optional RoPE. */
final class GraniteHybridFamily extends GraniteFamily {
    private static final String EXPERTS = "num_local_experts";
    private static final String MLP_SIZE = "shared_intermediate_size";
    private static final String MAMBA_HEADS = "mamba_n_heads";
    private static final String POSITIONS = "position_embedding_type";

    GraniteHybridFamily() {
        super("granitemoehybrid", "GraniteMoeHybridForCausalLM");
    }

    @Override
    ConfigKeys withSharedNames(ConfigKeys keys) {
        return keys.overriddenBy("layers_block_type", LayerConfig.TYPES);
    }

    @Override
    void describe(ConfigKeys keys, ModelSpec.Builder model, BlockSpec.Builder blocks) {
        if (keys.integer(EXPERTS, 8) != 0) {
            throw keys.invalid(EXPERTS, keys.integer(EXPERTS, 8), Unsupported.EXPERTS);
        }
        keys.require(LayerConfig.TYPES, "without it all layers are Mamba layers, and " + Unsupported.MAMBA);
        for (JsonNode type : keys.get(LayerConfig.TYPES)) {
            if (List.of("mamba", "linear_attention").contains(type.asText())) {
                throw keys.invalid(LayerConfig.TYPES, "a list with " + type, Unsupported.MAMBA);
            }
        }
        super.describe(keys, model, blocks);
        model.feedForward(FeedForwardSpec.swiGlu(keys.positiveInteger(MLP_SIZE, 1024)));
        blocks.layerTypes(LayerConfig.types(keys, layer -> LayerType.FULL_ATTENTION, LayerType.FULL_ATTENTION))
                .name(ModuleRole.GATE_UP, "shared_mlp.input_linear")
                .name(ModuleRole.DOWN, "shared_mlp.output_linear");
        if (!keys.text(POSITIONS, "").equals("rope")) {
            blocks.layersWithoutRope(LayerConfig.layers(keys).boxed().toList());
        }
    }

    @Override
    void write(ModelSpec spec, ObjectNode config) {
        super.write(spec, config);
        config.remove(MLP_BIAS);
        config.put(EXPERTS, 0)
                .put("num_experts_per_tok", 0)
                .put(MLP_SIZE, spec.feedForward().innerSize())
                .put(POSITIONS, spec.ropeOf(0).isPresent() ? "rope" : "nope")
                // No layer uses it, but transformers requires a divisor of twice the hidden size.
                .put(MAMBA_HEADS, 1);
        writeTypes(spec, config);
    }

    @Override
    void completeExport(ModelSpec spec, ObjectNode config) {
        super.completeExport(spec, config);
        if (!config.has(MAMBA_HEADS) && !config.has("mamba_d_head")) {
            config.put(MAMBA_HEADS, 1);
        }
        writeTypes(spec, config);
    }

    private static void writeTypes(ModelSpec spec, ObjectNode config) {
        // transformers 4 knows only this spelling.
        ArrayNode types = config.putArray(LayerConfig.TYPES);
        IntStream.range(0, spec.layers()).forEach(layer -> types.add("attention"));
    }
}
