package org.steelworks.core.family;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;

/** Mistral. Linear layers have no bias. An optional sliding window applies to all layers. */
final class MistralFamily extends ModelFamily {
    private static final Defaults DEFAULTS = new Defaults(32_000, 14_336, 8, 131_072, 1, 2);

    MistralFamily() {
        super("mistral", "MistralForCausalLM");
    }

    @Override
    ModelSpec read(ConfigKeys keys) {
        int window = keys.get(LayerConfig.WINDOW).isMissingNode() ? 4096 : LayerConfig.window(keys);
        for (JsonNode type : keys.get(LayerConfig.TYPES)) {
            // With this key, transformers loads the model as the model_type ministral.
            if (window != 0 && !type.asText().equals(LayerType.SLIDING_ATTENTION.key())) {
                throw keys.invalid(
                        LayerConfig.TYPES, "a list with " + type, "Mistral's window is supported only in all layers");
            }
        }
        return readShared(keys, DEFAULTS)
                .family(modelType())
                .attentionBias(AttentionSpec.Bias.NONE)
                .window(window)
                .build();
    }

    @Override
    public ObjectNode write(ModelSpec spec) {
        ObjectNode config = writeShared(spec);
        LayerConfig.writeWindow(spec, config);
        return config;
    }

    @Override
    public GgufMapping gguf(ModelSpec spec) {
        return GgufMapping.llama();
    }
}
