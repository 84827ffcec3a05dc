package org.steelworks.core.family;

import com.fasterxml.jackson.databind.node.ObjectNode;
import org.steelworks.core.family.GgufMapping.Feature;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;

/** Dense Granite 3, 4.1 and 4.2. It is Llama with four multipliers. */
class GraniteFamily extends BlockFamily {
    private static final String DEFAULTS = """
            {"bos_token_id": 1, "eos_token_id": 2}""";

    GraniteFamily() {
        this("granite", "GraniteForCausalLM");
    }

    GraniteFamily(String modelType, String architecture) {
        super(modelType, architecture, DEFAULTS);
    }

    @Override
    void describe(ConfigKeys keys, ModelSpec.Builder model, BlockSpec.Builder blocks) {
        model.attentionBias(attentionBias(keys))
                .feedForward(FeedForwardSpec.swiGlu(intermediateSize(keys), keys.bool(MLP_BIAS, false)))
                .rope(RopeConfig.readWhole(keys));
        blocks.multipliers(new BlockSpec.Multipliers(
                keys.positive("embedding_multiplier", 1),
                keys.positive("residual_multiplier", 1),
                keys.positive("attention_multiplier", 1),
                keys.positive("logits_scaling", 1)));
    }

    @Override
    void write(ModelSpec spec, ObjectNode config) {
        BlockSpec.Multipliers multipliers = spec.blocks().multipliers();
        config.put(ATTENTION_BIAS, hasAttentionBias(spec))
                .put(MLP_BIAS, spec.feedForward().bias())
                .put("embedding_multiplier", multipliers.embedding())
                .put("residual_multiplier", multipliers.residual())
                .put("attention_multiplier", multipliers.attention())
                .put("logits_scaling", multipliers.logitDivisor());
        RopeConfig.write(spec.rope(), config);
    }

    @Override
    public GgufMapping gguf(ModelSpec spec) {
        return GgufMapping.likeLlama("granite", Feature.MULTIPLIERS, Feature.OPTIONAL_ROPE);
    }
}
