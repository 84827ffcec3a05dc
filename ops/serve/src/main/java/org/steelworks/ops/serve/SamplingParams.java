package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.steelworks.eval.inference.GenerationDefaults;
import org.steelworks.gpu.generate.LogitAdjustments;

/**
 * The generation options common to text and chat completions.
 *
 * @param choices the number of completions per prompt
 * @param maxTokens the maximum number of new tokens, or empty if the request sets none
 * @param seed the sampling seed, or empty for a random one
 * @param stopStrings the stop strings, which are excluded from the output
 * @param stream whether to stream the response
 * @param streamUsage whether a stream ends with a token usage event
 */
record SamplingParams(
        int choices,
        OptionalLong maxTokens,
        GenerationDefaults.Overrides sampling,
        LogitAdjustments adjustments,
        OptionalLong seed,
        List<String> stopStrings,
        boolean stream,
        boolean streamUsage) {
    private static final int MAX_CHOICES = 128;
    private static final int MAX_STOPS = 16;
    private static final int MAX_STOP_LENGTH = 1000;
    private static final double MAX_PENALTY = 2;
    private static final double MAX_BIAS = 100;

    static SamplingParams of(RequestFields fields, int vocabSize) {
        boolean stream = fields.flag("stream");
        boolean streamUsage = fields.node("stream_options")
                .map(node -> {
                    RequestFields options = RequestFields.nested(node, "stream_options");
                    boolean includeUsage = options.flag("include_usage");
                    options.ignore("include_obfuscation")
                            .rejectUnlessNeutral(
                                    "continuous_usage_stats", "usage comes in the last event", Set.of("false"))
                            .rejectUnknown();
                    return includeUsage;
                })
                .orElse(false);
        NeutralFields.check(fields);
        return new SamplingParams(
                fields.integer("n", 1, MAX_CHOICES).orElse(1L).intValue(),
                maxTokens(fields),
                new GenerationDefaults.Overrides(
                        fields.number("temperature", 0, 100),
                        fields.integer("top_k", -1, Integer.MAX_VALUE).map(k -> (int) Math.max(0, k)),
                        // 0 keeps only the most likely token
                        fields.number("top_p", 0, 1).map(p -> Math.max(p, Double.MIN_VALUE)),
                        fields.number("min_p", 0, 1),
                        repetitionPenalty(fields)),
                new LogitAdjustments(
                        fields.number("frequency_penalty", -MAX_PENALTY, MAX_PENALTY)
                                .orElse(0.0),
                        fields.number("presence_penalty", -MAX_PENALTY, MAX_PENALTY)
                                .orElse(0.0),
                        bias(fields, vocabSize)),
                optional(fields.integer("seed", Long.MIN_VALUE, Long.MAX_VALUE)),
                stopStrings(fields),
                stream,
                streamUsage);
    }

    /** llama.cpp and Ollama call it {@code repeat_penalty}. */
    private static Optional<Double> repetitionPenalty(RequestFields fields) {
        Optional<Double> standard = fields.number("repetition_penalty", Double.MIN_VALUE, 100);
        Optional<Double> alias = fields.number("repeat_penalty", Double.MIN_VALUE, 100);
        if (standard.isPresent() && alias.isPresent() && !standard.equals(alias)) {
            throw ApiError.invalid(
                    "repeat_penalty",
                    "repeat_penalty " + alias.get() + " and repetition_penalty " + standard.get()
                            + " differ: give one of them");
        }
        Optional<Double> penalty = standard.or(() -> alias);
        if (penalty.orElse(1.0) != 1) {
            fields.rejectUnlessNeutral("repeat_last_n", "the penalty applies to the whole context", Set.of("-1"));
        }
        fields.ignore("repeat_last_n");
        return penalty;
    }

    private static OptionalLong maxTokens(RequestFields fields) {
        // clients of llama.cpp send -1 for no limit
        OptionalLong legacyLimit =
                optional(fields.integer("max_tokens", -1, Integer.MAX_VALUE).filter(limit -> limit >= 0));
        OptionalLong completionLimit = optional(fields.integer("max_completion_tokens", 0, Integer.MAX_VALUE));
        if (legacyLimit.isPresent()
                && completionLimit.isPresent()
                && legacyLimit.getAsLong() != completionLimit.getAsLong()) {
            throw ApiError.invalid(
                    "max_tokens",
                    "max_tokens " + legacyLimit.getAsLong() + " and max_completion_tokens "
                            + completionLimit.getAsLong() + " differ: give one of them");
        }
        return completionLimit.isPresent() ? completionLimit : legacyLimit;
    }

    private static OptionalLong optional(Optional<Long> value) {
        return value.map(OptionalLong::of).orElseGet(OptionalLong::empty);
    }

    private static Map<Integer, Double> bias(RequestFields fields, int vocabSize) {
        Map<Integer, Double> bias = new HashMap<>();
        fields.node("logit_bias").ifPresent(node -> {
            RequestFields entries = RequestFields.nested(node, "logit_bias");
            for (Iterator<String> ids = node.fieldNames(); ids.hasNext(); ) {
                String id = ids.next();
                int token = id.matches("[0-9]{1,9}") ? Integer.parseInt(id) : vocabSize;
                if (token >= vocabSize) {
                    throw ApiError.invalid(
                            "logit_bias", "logit_bias names token '" + id + "': give ids from 0 to " + (vocabSize - 1));
                }
                entries.number(id, -MAX_BIAS, MAX_BIAS).ifPresent(value -> bias.put(token, value));
            }
        });
        return bias;
    }

    private static List<String> stopStrings(RequestFields fields) {
        List<String> stopStrings = new ArrayList<>();
        fields.node("stop").ifPresent(node -> {
            if (node.isArray()) {
                node.forEach(element -> stopStrings.add(stop(element)));
            } else if (!"".equals(node.textValue())) {
                stopStrings.add(stop(node));
            }
        });
        if (stopStrings.size() > MAX_STOPS) {
            throw ApiError.invalid("stop", "stop has " + stopStrings.size() + " strings: give at most " + MAX_STOPS);
        }
        return stopStrings;
    }

    private static String stop(JsonNode node) {
        if (!node.isTextual() || node.textValue().isEmpty() || node.textValue().length() > MAX_STOP_LENGTH) {
            throw ApiError.invalid(
                    "stop",
                    "stop must be a string of 1 to " + MAX_STOP_LENGTH + " characters or a list of them, not "
                            + RequestFields.describe(node));
        }
        return node.textValue();
    }
}
