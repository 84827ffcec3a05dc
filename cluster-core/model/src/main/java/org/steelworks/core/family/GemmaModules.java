package org.steelworks.core.family;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ModuleRole;

/** What Gemma 3 and Gemma 4 share: GELU, and norms before and after each block. */
final class GemmaModules {
    private static final String ACTIVATION = "hidden_activation";
    private static final String GELU = "gelu_pytorch_tanh";

    private GemmaModules() {}

    static BlockSpec.Builder describe(ConfigKeys keys, BlockSpec.Builder blocks) {
        if (!List.of(GELU, "gelu_new").contains(keys.text(ACTIVATION, GELU))) {
            throw keys.invalid(ACTIVATION, "the supported activation is " + GELU);
        }
        return blocks.name(ModuleRole.MIXER_POST_NORM, "post_attention_layernorm")
                .name(ModuleRole.MLP_PRE_NORM, "pre_feedforward_layernorm")
                .name(ModuleRole.MLP_POST_NORM, "post_feedforward_layernorm")
                .with(BlockSpec.Option.GELU);
    }

    static void write(ModelSpec spec, ObjectNode config) {
        config.remove("hidden_act");
        config.put(ACTIVATION, GELU).put(BlockFamily.ATTENTION_BIAS, BlockFamily.hasAttentionBias(spec));
    }
}
