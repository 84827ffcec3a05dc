package org.steelworks.core.family;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ModuleRole;

/** What LFM2 and LFM3 share: the convolution, and the names of the norms and of the MLP. */
final class LfmModules {
    private LfmModules() {}

    static BlockSpec.Builder describe(ConfigKeys keys, BlockSpec.Builder blocks) {
        return blocks.convTaps(keys.positiveInteger("conv_L_cache", 0))
                .with(BlockSpec.Option.CONV_BIAS, keys.bool("conv_bias", false))
                .name(ModuleRole.MIXER_PRE_NORM, "operator_norm")
                .name(ModuleRole.MLP_PRE_NORM, "ffn_norm")
                .name(ModuleRole.GATE, "feed_forward.w1")
                .name(ModuleRole.UP, "feed_forward.w3")
                .name(ModuleRole.DOWN, "feed_forward.w2")
                .name(ModuleRole.FINAL_NORM, "model.embedding_norm");
    }

    static void write(ModelSpec spec, ObjectNode config) {
        config.remove(List.of("hidden_act", "rms_norm_eps"));
        config.put("norm_eps", spec.rmsNormEps())
                .put("conv_L_cache", spec.blocks().convTaps())
                .put("conv_bias", spec.blocks().has(BlockSpec.Option.CONV_BIAS));
        LayerConfig.writeTypes(spec, config);
    }
}
