package org.steelworks.ops.run.finetune;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.core.reward.ReplyFormat;
import org.steelworks.core.spec.FeedbackSpec;
import org.steelworks.data.finetune.row.ProgramInput;

/**
 * Reads a reward program's reply: a number, or a JSON object with {@code reward} or with all weighted names. Other
 * fields are ignored, so one program can serve recipes that weight different names.
 *
 * @param id the id of the input line
 */
record RewardReply(String id, List<FeedbackSpec.Weight> weights) implements ReplyFormat<RewardReply.Reward> {
    private static final String REWARD = "reward";

    /** Python writes NaN into JSON. It is read here, so that the error can name its field. */
    private static final JsonMapper JSON = JsonMapper.builder()
            .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS)
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();

    /** @param parts the named rewards before weighting, in the order of the weights */
    record Reward(double total, List<Double> parts) {}

    /** Describes a valid reply for error messages. */
    static String expected(List<FeedbackSpec.Weight> weights) {
        return weights.isEmpty()
                ? "one number for it, or a JSON object with the number in \"" + REWARD + "\""
                : "one JSON object for it, with a number for each of "
                        + weights.stream().map(FeedbackSpec.Weight::name).toList();
    }

    @Override
    public Echo echo(String reply) {
        try {
            JsonNode echoed = isObject(reply) ? JSON.readTree(reply).get(ProgramInput.ID) : null;
            if (echoed == null) {
                return Echo.NO_ID;
            }
            return !id.isEmpty() && id.equals(echoed.textValue()) ? Echo.RIGHT_ID : Echo.WRONG_ID;
        } catch (JsonProcessingException e) {
            return Echo.NO_ID;
        }
    }

    @Override
    public Reward parse(String reply) throws IOException {
        if (weights.isEmpty()) {
            return new Reward(isObject(reply) ? number(object(reply), REWARD, reply) : NUMBER.parse(reply), List.of());
        }
        JsonNode object = object(reply);
        List<Double> parts = new ArrayList<>();
        double total = 0;
        for (FeedbackSpec.Weight weight : weights) {
            double part = number(object, weight.name(), reply);
            parts.add(part);
            total += weight.factor() * part;
        }
        if (!Double.isFinite(total)) {
            throw invalid(reply, "whose weighted sum is not finite");
        }
        return new Reward(total, List.copyOf(parts));
    }

    private static boolean isObject(String reply) {
        return reply.stripLeading().startsWith("{");
    }

    private static JsonNode object(String reply) throws IOException {
        if (!isObject(reply)) {
            throw invalid(reply, "which is not a JSON object");
        }
        try {
            return JSON.readTree(reply);
        } catch (JsonProcessingException e) {
            throw invalid(
                    reply, "which is not one JSON object with distinct names on a line of at most 65,536 characters");
        }
    }

    private static double number(JsonNode object, String name, String reply) throws IOException {
        JsonNode value = object.get(name);
        if (value == null) {
            throw invalid(reply, "which has no \"" + name + "\"");
        }
        if (!value.isNumber() || !Double.isFinite(value.doubleValue())) {
            throw invalid(reply, "whose \"" + name + "\" is not a finite number");
        }
        return value.doubleValue();
    }

    private static IOException invalid(String reply, String problem) {
        return new IOException("it printed '" + ChildProcess.truncate(reply) + "', " + problem);
    }
}
