package org.steelworks.core.family;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Refuses, by name, the models and keys that would need a computation that does not exist here. */
final class Unsupported {
    static final String EXPERTS = "sparse experts are not supported";
    static final String MAMBA = "Mamba layers are not supported";

    private record Kind(String modelTypes, String reason) {}

    private static final List<Kind> KINDS = List.of(
            new Kind("gemma2", "Gemma 2 is not supported, because it caps its attention scores"),
            new Kind("gemma4_vision", "images are not supported"),
            new Kind("gemma4_audio", "audio is not supported"),
            new Kind("gemma3n.*", "Gemma 3n is not supported, because it has several residual streams"),
            new Kind(".*(mamba|jamba|zamba|bamba).*|falcon_h1|nemotron_h", MAMBA),
            new Kind(".*moe.*|mixtral|gpt_oss|deepseek_v.*|qwen3_next|llama4.*", EXPERTS),
            new Kind(".*(_vl|llava|paligemma).*", "images are not supported"));

    private Unsupported() {}

    /** Why a well-known {@code model_type} has no family. */
    static Optional<String> reason(String modelType) {
        return KINDS.stream()
                .filter(kind -> modelType.length() < 100 && Pattern.matches(kind.modelTypes(), modelType))
                .map(Kind::reason)
                .findFirst();
    }

    /** Checks the keys that transformers applies to every model. */
    static void checkCommonKeys(ConfigKeys keys) {
        requireNoDropout(keys, "attention_dropout");
        if (keys.has("quantization_config")) {
            throw keys.invalid(
                    "quantization_config",
                    "set",
                    "the supported weights are float32, bfloat16 and float16; use the model without quantization. For QLoRA, name that model and set lora.base: nf4, or give steel finetune --qlora");
        }
        if (keys.isNull("is_causal") || !keys.bool("is_causal", true)) {
            throw keys.invalid("is_causal", "bidirectional attention is not supported, only causal models are");
        }
        if (keys.has("per_layer_config") && !keys.get("per_layer_config").isEmpty()) {
            throw keys.invalid("per_layer_config", "set", "settings for single layers are not supported");
        }
    }

    static void requireNoDropout(ConfigKeys keys, String key) {
        if (keys.number(key, 0) != 0) {
            throw keys.invalid(key, "dropout is not supported, set it to 0");
        }
    }
}
