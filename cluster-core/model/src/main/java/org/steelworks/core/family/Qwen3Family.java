package org.steelworks.core.family;

import com.fasterxml.jackson.databind.node.ObjectNode;
import org.steelworks.core.family.GgufMapping.Feature;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.ModelSpec;

/** Dense Qwen3. It uses per-head QK normalisation, and its {@code head_dim} is independent of {@code hidden_size}. */
final class Qwen3Family extends ModelFamily {
    private static final Defaults DEFAULTS = new Defaults(151_936, 22_016, 32, 32_768, -1, -1);

    Qwen3Family() {
        super("qwen3", "Qwen3ForCausalLM");
    }

    @Override
    ModelSpec read(ConfigKeys keys) {
        Qwen2Family.rejectSlidingWindow(keys);
        return readShared(keys, DEFAULTS)
                .family(modelType())
                .headSize(keys.integer("head_dim", 128))
                .attentionBias(keys.bool("attention_bias", false) ? AttentionSpec.Bias.ALL : AttentionSpec.Bias.NONE)
                .qkNorm(true)
                .build();
    }

    @Override
    public ObjectNode write(ModelSpec spec) {
        return writeShared(spec).put("attention_bias", spec.attention().bias() == AttentionSpec.Bias.ALL);
    }

    @Override
    void addExportKeys(ModelSpec spec, ObjectNode config) {
        Qwen2Family.disableSlidingWindow(spec, config);
    }

    @Override
    public GgufMapping gguf(ModelSpec spec) {
        return new GgufMapping("qwen3", Feature.CUSTOM_HEAD_DIM);
    }
}
