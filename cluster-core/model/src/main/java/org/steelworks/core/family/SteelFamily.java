package org.steelworks.core.family;

import java.util.Arrays;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;

/**
 * Steel-LLM's variants of Qwen2, which replace the feed-forward block. They are exported as {@code model_type steel}
 * with custom model code, because loading them as Qwen2 would silently leave the feed-forward weights randomly
 * initialised.
 */
final class SteelFamily extends Qwen2Family {
    SteelFamily() {
        super("steel", "SteelForCausalLM");
    }

    /**
     * Whether a configuration has a Steel-LLM key. The type alone is not enough: its published files use
     * {@code model_type qwen2}.
     */
    static boolean hasSteelKeys(ConfigKeys keys) {
        return keys.has("FFN_type") || keys.has("mlp_type") || keys.has("mlp_div_ratio");
    }

    @Override
    public boolean needsModellingFile() {
        return true;
    }

    @Override
    ModelSpec read(ConfigKeys keys) {
        ModelSpec qwen2 = super.read(keys);
        FeedForwardKind kind = readEnum(keys, "FFN_type", FeedForwardKind.values(), FeedForwardKind::key);
        keys.require("mlp_div_ratio", "Steel-LLM divides intermediate_size by it");
        if (kind != FeedForwardKind.RAW) {
            keys.require("n_experts", "FFN_type " + kind.key() + " has experts");
        }
        if (kind == FeedForwardKind.SOFTMOE_V2) {
            keys.require("slots_per_expert", "FFN_type softmoe_v2 has slots");
        }
        boolean hasSlots = kind == FeedForwardKind.SOFTMOE_V2 || kind == FeedForwardKind.SOFTMOE_V3;
        return qwen2.toBuilder()
                .feedForward(FeedForwardSpec.steel(
                        kind,
                        readEnum(keys, "mlp_type", MlpKind.values(), MlpKind::key),
                        qwen2.feedForward().intermediateSize(),
                        keys.integer("mlp_div_ratio", 1),
                        kind == FeedForwardKind.RAW ? 1 : keys.integer("n_experts", 1),
                        hasSlots ? keys.integer("slots_per_expert", 1) : 1))
                .build();
    }

    private static <T> T readEnum(ConfigKeys keys, String key, T[] values, Function<T, String> name) {
        String allowedNames = Arrays.stream(values).map(name).collect(Collectors.joining(", "));
        String configuredName = keys.require(key, "give one of " + allowedNames).text(key, "");
        return Arrays.stream(values)
                .filter(value -> name.apply(value).equals(configuredName))
                .findFirst()
                .orElseThrow(() -> keys.invalid(key, configuredName, "use one of " + allowedNames));
    }

    @Override
    public ModelSpec exportedSpec(ModelSpec spec) {
        return spec;
    }
}
