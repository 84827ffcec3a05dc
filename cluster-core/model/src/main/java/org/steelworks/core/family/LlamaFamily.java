package org.steelworks.core.family;

import com.fasterxml.jackson.databind.node.ObjectNode;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;

/**
 * Llama 2 and 3.x, SmolLM2 and TinyLlama. Linear layers have no bias unless {@code attention_bias} or {@code mlp_bias}
 * is set.
 */
final class LlamaFamily extends ModelFamily {
    private static final Defaults DEFAULTS = new Defaults(32_000, 11_008, 0, 2048, 1, 2);

    LlamaFamily() {
        super("llama", "LlamaForCausalLM");
    }

    @Override
    ModelSpec read(ConfigKeys keys) {
        return readShared(keys, DEFAULTS)
                .family(modelType())
                .attentionBias(keys.bool("attention_bias", false) ? AttentionSpec.Bias.ALL : AttentionSpec.Bias.NONE)
                .feedForward(FeedForwardSpec.swiGlu(
                        keys.integer("intermediate_size", DEFAULTS.intermediateSize()), keys.bool("mlp_bias", false)))
                .build();
    }

    @Override
    public ObjectNode write(ModelSpec spec) {
        return writeShared(spec)
                .put("attention_bias", spec.attention().bias() == AttentionSpec.Bias.ALL)
                .put("mlp_bias", spec.feedForward().bias());
    }

    @Override
    public GgufMapping gguf(ModelSpec spec) {
        return GgufMapping.llama();
    }
}
