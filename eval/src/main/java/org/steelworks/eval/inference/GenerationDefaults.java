package org.steelworks.eval.inference;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.util.Optional;
import org.steelworks.gpu.generate.LogitAdjustments;
import org.steelworks.gpu.generate.Sampling;

/**
 * A model's default sampling settings from {@code generation_config.json}. Missing keys take the defaults of
 * transformers.
 *
 * @param doSample whether to sample by default instead of decoding greedily
 */
public record GenerationDefaults(
        boolean doSample, double temperature, int topK, double topP, double minP, double repetitionPenalty) {

    private static final int DEFAULT_TOP_K = 50;

    /** Greedy decoding without a repetition penalty. */
    public static final GenerationDefaults GREEDY = new GenerationDefaults(false, 1, 0, 1, 0, 1);

    /**
     * A request's sampling options. Empty options take the model's defaults.
     *
     * @param temperature 0 selects greedy decoding
     */
    public record Overrides(
            Optional<Double> temperature,
            Optional<Integer> topK,
            Optional<Double> topP,
            Optional<Double> minP,
            Optional<Double> repetitionPenalty) {
        /** Overrides nothing. */
        public static final Overrides NONE =
                new Overrides(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());

        private boolean requestsSampling() {
            return temperature.isPresent() || topK.isPresent() || topP.isPresent() || minP.orElse(0.0) > 0;
        }
    }

    /** @param generationConfig the content of the file, if the model has one */
    static GenerationDefaults of(Optional<? extends JsonNode> generationConfig) {
        JsonNode config = generationConfig.isPresent() ? generationConfig.get() : MissingNode.getInstance();
        return new GenerationDefaults(
                config.path("do_sample").asBoolean(false),
                config.path("temperature").asDouble(1),
                config.path("top_k").asInt(DEFAULT_TOP_K),
                config.path("top_p").asDouble(1),
                config.path("min_p").asDouble(0),
                config.path("repetition_penalty").asDouble(1));
    }

    /** Merges a request's options with these defaults. */
    public Sampling sampling(Overrides overrides, long seed, LogitAdjustments adjustments) {
        double penalty = overrides.repetitionPenalty.orElse(repetitionPenalty);
        if (!doSample && !overrides.requestsSampling()) {
            return new Sampling(0, 0, 1, penalty, seed, adjustments);
        }
        return new Sampling(
                overrides.temperature.orElse(temperature),
                overrides.topK.orElse(topK),
                overrides.topP.orElse(topP),
                overrides.minP.orElse(minP),
                penalty,
                seed,
                adjustments);
    }
}
