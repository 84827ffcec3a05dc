package org.steelworks.core.family;

import com.fasterxml.jackson.databind.node.ObjectNode;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.ModelSpec;

/** Mistral. Linear layers have no bias. An optional sliding attention window caps {@link ModelSpec#maxPositions}. */
final class MistralFamily extends ModelFamily {
    private static final Defaults DEFAULTS = new Defaults(32_000, 14_336, 8, 131_072, 1, 2);
    private static final String WINDOW = "sliding_window";

    MistralFamily() {
        super("mistral", "MistralForCausalLM");
    }

    @Override
    ModelSpec read(ConfigKeys keys) {
        int window = keys.integer(WINDOW, 4096);
        if (window < 1) {
            throw keys.invalid(WINDOW, "a positive number or null is expected");
        }
        return readShared(keys, DEFAULTS)
                .family(modelType())
                .attentionBias(AttentionSpec.Bias.NONE)
                .window(keys.isNull(WINDOW) ? 0 : window)
                .build();
    }

    @Override
    public ObjectNode write(ModelSpec spec) {
        int window = spec.attention().window();
        return window == 0
                ? writeShared(spec).putNull(WINDOW)
                : writeShared(spec).put(WINDOW, window);
    }
}
