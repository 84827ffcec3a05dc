package org.steelworks.ops.workflow.check;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.checkpoint.huggingface.WeightsId;

/**
 * What a server tells about its weights.
 *
 * @param listed the model's entry in {@code /v1/models}
 * @param details the answer of llama.cpp's {@code /props} or Ollama's {@code /api/show}, or a missing node
 */
record ServedWeights(JsonNode listed, JsonNode details) {
    /** {@code steel serve} rounds weights to 8 bits at most. */
    private static final double STEELWORKS_BITS = 8.5;

    /** GGUF's block types store about half a bit of scales for each weight. */
    private static final double SCALE_BITS = 0.5;

    /** A file of few bits keeps its embeddings in {@code Q6_K}. */
    private static final double EMBEDDING_BITS = 6.5625;

    /** Finds the bits in a type such as {@code Q4_K - Medium}, {@code IQ3_XS} or {@code BF16}. */
    private static final Pattern TYPE = Pattern.compile("(Q|F|FP)(\\d+)");

    Optional<WeightsId> id() {
        return WeightsId.parse(listed.path("weights_id").asText())
                .or(() -> WeightsId.parse(
                        details.path("model_info").path(WeightsId.KEY).asText()))
                .or(() -> WeightsId.inTemplate(details.path("chat_template").asText()));
    }

    /** The bits for each weight of the served file. */
    OptionalDouble bits() {
        JsonNode meta = listed.path("meta");
        double count = meta.path("n_params").asDouble();
        return meta.path("size").asDouble() > 0 && count > 0
                ? OptionalDouble.of(Byte.SIZE * meta.path("size").asDouble() / count)
                : bitsOfType();
    }

    /**
     * The bits for each weight of the layers, which decide how much rounding changes.
     *
     * @param embeddingShare the share of the model's weights that is outside its layers
     */
    OptionalDouble layerBits(double embeddingShare) {
        if (listed.path("owned_by").asText().equals("steelworks")) {
            return OptionalDouble.of(STEELWORKS_BITS);
        }
        return bitsOfType().isPresent()
                ? bitsOfType()
                : bits().stream()
                        .map(mean -> mean >= EMBEDDING_BITS
                                ? mean
                                : Math.max(
                                        Math.min(mean, 4 + SCALE_BITS),
                                        (mean - embeddingShare * EMBEDDING_BITS) / (1 - embeddingShare)))
                        .findFirst();
    }

    private OptionalDouble bitsOfType() {
        return Stream.of(listed.at("/meta/ftype"), details.at("/details/quantization_level"))
                .map(type -> TYPE.matcher(type.asText().toUpperCase(Locale.ROOT)))
                .filter(Matcher::find)
                .mapToDouble(type ->
                        Double.parseDouble(type.group(2)) + (type.group(1).equals("Q") ? SCALE_BITS : 0))
                .findFirst();
    }
}
