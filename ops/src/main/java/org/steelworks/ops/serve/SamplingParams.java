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
import org.steelworks.gpu.generate.Adjustments;

/**
 * The generation options common to text and chat completions.
 *
 * @param choices the number of completions per prompt
 * @param mostTokens the maximum number of new tokens, or empty if the request sets none
 * @param seed the sampling seed, or empty for a random one
 * @param stops the stop strings, which are excluded from the output
 * @param stream whether to stream the response
 * @param usage whether a stream ends with a token usage event
 */
record SamplingParams(
        int choices,
        OptionalLong mostTokens,
        GenerationDefaults.Wish sampling,
        Adjustments adjustments,
        OptionalLong seed,
        List<String> stops,
        boolean stream,
        boolean usage) {
    private static final int MOST_CHOICES = 128;
    private static final int MOST_STOPS = 16;
    private static final int LONGEST_STOP = 1000;
    private static final double MOST_PENALTY = 2;
    private static final double MOST_BIAS = 100;

    static SamplingParams of(Fields fields, int vocabulary) {
        boolean stream = fields.flag("stream");
        boolean usage = fields.node("stream_options")
                .map(node -> {
                    Fields options = Fields.inside(node, "stream_options");
                    boolean wanted = options.flag("include_usage");
                    options.ignore("include_obfuscation")
                            .refuse("continuous_usage_stats", "usage comes in the last event", Set.of("false"))
                            .refuseOthers();
                    return wanted;
                })
                .orElse(false);
        NeutralFields.check(fields);
        return new SamplingParams(
                fields.whole("n", 1, MOST_CHOICES).orElse(1L).intValue(),
                mostTokens(fields),
                new GenerationDefaults.Wish(
                        fields.number("temperature", 0, 100),
                        fields.whole("top_k", -1, Integer.MAX_VALUE).map(k -> (int) Math.max(0, k)),
                        // 0 keeps only the most likely token
                        fields.number("top_p", 0, 1).map(p -> Math.max(p, Double.MIN_VALUE)),
                        fields.number("min_p", 0, 1),
                        repetitionPenalty(fields)),
                new Adjustments(
                        fields.number("frequency_penalty", -MOST_PENALTY, MOST_PENALTY)
                                .orElse(0.0),
                        fields.number("presence_penalty", -MOST_PENALTY, MOST_PENALTY)
                                .orElse(0.0),
                        bias(fields, vocabulary)),
                optional(fields.whole("seed", Long.MIN_VALUE, Long.MAX_VALUE)),
                stops(fields),
                stream,
                usage);
    }

    /** llama.cpp and Ollama call it {@code repeat_penalty}. */
    private static Optional<Double> repetitionPenalty(Fields fields) {
        Optional<Double> own = fields.number("repetition_penalty", Double.MIN_VALUE, 100);
        Optional<Double> alias = fields.number("repeat_penalty", Double.MIN_VALUE, 100);
        if (own.isPresent() && alias.isPresent() && !own.equals(alias)) {
            throw ApiError.invalid(
                    "repeat_penalty",
                    "repeat_penalty " + alias.get() + " and repetition_penalty " + own.get()
                            + " differ: give one of them");
        }
        Optional<Double> penalty = own.or(() -> alias);
        if (penalty.orElse(1.0) != 1) {
            fields.refuse("repeat_last_n", "the penalty applies to the whole context", Set.of("-1"));
        }
        fields.ignore("repeat_last_n");
        return penalty;
    }

    private static OptionalLong mostTokens(Fields fields) {
        // clients of llama.cpp send -1 for no limit
        OptionalLong old =
                optional(fields.whole("max_tokens", -1, Integer.MAX_VALUE).filter(most -> most >= 0));
        OptionalLong given = optional(fields.whole("max_completion_tokens", 0, Integer.MAX_VALUE));
        if (old.isPresent() && given.isPresent() && old.getAsLong() != given.getAsLong()) {
            throw ApiError.invalid(
                    "max_tokens",
                    "max_tokens " + old.getAsLong() + " and max_completion_tokens " + given.getAsLong()
                            + " differ: give one of them");
        }
        return given.isPresent() ? given : old;
    }

    private static OptionalLong optional(Optional<Long> value) {
        return value.map(OptionalLong::of).orElseGet(OptionalLong::empty);
    }

    private static Map<Integer, Double> bias(Fields fields, int vocabulary) {
        Map<Integer, Double> bias = new HashMap<>();
        fields.node("logit_bias").ifPresent(node -> {
            Fields inside = Fields.inside(node, "logit_bias");
            for (Iterator<String> ids = node.fieldNames(); ids.hasNext(); ) {
                String id = ids.next();
                int token = id.matches("[0-9]{1,9}") ? Integer.parseInt(id) : vocabulary;
                if (token >= vocabulary) {
                    throw ApiError.invalid(
                            "logit_bias",
                            "logit_bias names token '" + id + "': give ids from 0 to " + (vocabulary - 1));
                }
                inside.number(id, -MOST_BIAS, MOST_BIAS).ifPresent(value -> bias.put(token, value));
            }
        });
        return bias;
    }

    private static List<String> stops(Fields fields) {
        List<String> stops = new ArrayList<>();
        fields.node("stop").ifPresent(node -> {
            if (node.isArray()) {
                node.forEach(one -> stops.add(stop(one)));
            } else if (!"".equals(node.textValue())) {
                stops.add(stop(node));
            }
        });
        if (stops.size() > MOST_STOPS) {
            throw ApiError.invalid("stop", "stop has " + stops.size() + " strings: give at most " + MOST_STOPS);
        }
        return stops;
    }

    private static String stop(JsonNode node) {
        if (!node.isTextual() || node.textValue().isEmpty() || node.textValue().length() > LONGEST_STOP) {
            throw ApiError.invalid(
                    "stop",
                    "stop must be a string of 1 to " + LONGEST_STOP + " characters or a list of them, not "
                            + Fields.kind(node));
        }
        return node.textValue();
    }
}
