package org.steelworks.core.family;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;

/** OLMo 3. It has the modules of OLMo 2, and most of its layers have a window. */
final class Olmo3Family extends Olmo2Family {
    private static final double THETA = 500_000;

    Olmo3Family() {
        super("olmo3", "Olmo3ForCausalLM");
    }

    @Override
    boolean addsRopeScalingToFullAttention() {
        return true;
    }

    @Override
    void describe(ConfigKeys keys, ModelSpec.Builder model, BlockSpec.Builder blocks) {
        describeModules(keys, model, blocks);
        List<LayerType> types = LayerConfig.types(
                keys,
                LayerConfig.fullAttentionEvery(4, LayerType.SLIDING_ATTENTION),
                LayerType.FULL_ATTENTION,
                LayerType.SLIDING_ATTENTION);
        model.window(LayerConfig.window(keys, types))
                .rope(RopeConfig.readOf(LayerType.FULL_ATTENTION, keys, keys.number(RopeConfig.THETA, THETA)));
        // transformers 5 applies a rope_theta outside rope_parameters only to full attention.
        blocks.layerTypes(types).slidingRope(RopeConfig.readOf(LayerType.SLIDING_ATTENTION, keys, THETA));
    }

    @Override
    void write(ModelSpec spec, ObjectNode config) {
        super.write(spec, config);
        LayerConfig.writeTypes(spec, config);
        LayerConfig.writeWindow(spec, config);
        RopeConfig.writeByLayerType(spec, config);
    }
}
