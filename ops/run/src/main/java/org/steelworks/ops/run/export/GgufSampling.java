package org.steelworks.ops.run.export;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The sampling settings that a model states, for llama.cpp and Ollama. Each program keeps its defaults for the others.
 *
 * @param settings the numbers by their names in {@code generation_config.json}
 */
record GgufSampling(Map<String, JsonNode> settings, double repetitionPenalty) {
    private static final String TEMPERATURE = "temperature";
    private static final String TOP_K = "top_k";
    private static final String PREFIX = "general.sampling.";

    /** @param generation the content of {@code generation_config.json}, or null */
    static GgufSampling of(JsonNode generation) {
        JsonNode stated = generation == null ? MissingNode.getInstance() : generation;
        Map<String, JsonNode> settings = new LinkedHashMap<>();
        if (stated.path("do_sample").asBoolean(true)) {
            for (String key : List.of(TEMPERATURE, TOP_K, "top_p", "min_p")) {
                if (stated.path(key).isNumber()) {
                    settings.put(key, stated.get(key));
                }
            }
        } else {
            settings.put(TEMPERATURE, IntNode.valueOf(0));
        }
        return new GgufSampling(settings, stated.path("repetition_penalty").asDouble(1));
    }

    /** The keys of the GGUF file. */
    Map<String, Object> metadata(int maxPositions) {
        Map<String, Object> metadata = new HashMap<>();
        settings.forEach((key, value) -> {
            if (key.equals(TOP_K)) {
                metadata.put(PREFIX + key, value.intValue());
            } else {
                metadata.put(PREFIX + (key.equals(TEMPERATURE) ? "temp" : key), value.doubleValue());
            }
        });
        if (repetitionPenalty != 1) {
            metadata.put(PREFIX + "penalty_repeat", repetitionPenalty);
            // By default, llama.cpp penalizes only the last 64 tokens.
            metadata.put(PREFIX + "penalty_last_n", maxPositions);
        }
        return metadata;
    }

    /** The lines of the Modelfile. */
    String parameters() {
        StringBuilder text = new StringBuilder();
        settings.forEach((key, value) -> text.append("PARAMETER " + key + " " + value + "\n"));
        // Always set repeat_penalty, because Ollama's default would otherwise change the model's output.
        return text + "PARAMETER repeat_penalty " + repetitionPenalty + "\n";
    }
}
