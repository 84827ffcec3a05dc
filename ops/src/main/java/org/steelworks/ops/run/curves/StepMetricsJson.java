package org.steelworks.ops.run.curves;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** One line of {@code metrics.jsonl}. Numbers that are not finite are written as null and read as NaN. */
public final class StepMetricsJson {
    /** Only in lines of steps whose weights were validated. */
    public static final String VALIDATION_LOSS = "validation_loss";

    /** Only in the line of the first step, if the initial weights were validated. */
    public static final String VALIDATION_LOSS_BEFORE = "validation_loss_before";

    /** Replaces the validation loss in runs with rewards: the mean reward of greedy completions of held-out prompts. */
    public static final String VALIDATION_REWARD = "validation_reward";

    /** The reward counterpart of {@link #VALIDATION_LOSS_BEFORE}. */
    public static final String VALIDATION_REWARD_BEFORE = "validation_reward_before";

    private static final byte[] VALIDATION_KEY_PREFIX = "\"validation_".getBytes(StandardCharsets.US_ASCII);

    private StepMetricsJson() {}

    /** Serializes a step, with the fields in their documented order. */
    public static ObjectNode object(StepMetrics m) {
        ObjectNode node = JsonNodeFactory.instance.objectNode();
        node.put("step", m.step());
        put(node, "loss", m.loss());
        put(node, "grad_norm", m.gradNorm());
        put(node, "lr", m.lr());
        node.put("tokens", m.tokens());
        node.put("tokens_total", m.tokensTotal());
        put(node, "seconds", m.seconds());
        put(node, "tokens_per_second", m.tokensPerSecond());
        put(node, "mfu", m.mfu() == null ? Double.NaN : m.mfu());
        node.put("workers", m.workers());
        node.put("generation", m.generation());
        if (m.validationLoss() != null) {
            put(node, VALIDATION_LOSS, m.validationLoss());
        }
        if (m.validationLossBefore() != null) {
            put(node, VALIDATION_LOSS_BEFORE, m.validationLossBefore());
        }
        if (m.dataWait() > 0) {
            put(node, "data_wait", m.dataWait());
        }
        return node;
    }

    private static void put(ObjectNode node, String key, double value) {
        if (Double.isFinite(value)) {
            node.put(key, value);
        } else {
            node.putNull(key);
        }
    }

    /** Checks, without parsing, whether a line may contain a validation key. */
    static boolean mayHaveValidation(byte[] bytes, int from, int length) {
        int last = from + length - VALIDATION_KEY_PREFIX.length;
        for (int i = from; i <= last; i++) {
            if (bytes[i] == VALIDATION_KEY_PREFIX[0]
                    && Arrays.equals(
                            bytes,
                            i,
                            i + VALIDATION_KEY_PREFIX.length,
                            VALIDATION_KEY_PREFIX,
                            0,
                            VALIDATION_KEY_PREFIX.length)) {
                return true;
            }
        }
        return false;
    }

    static StepMetrics parse(byte[] bytes, int from, int length) throws IOException {
        JsonNode node = JSON.readTree(bytes, from, length);
        if (node == null || !node.path("step").isIntegralNumber()) {
            throw new IOException("the line has no step");
        }
        return new StepMetrics(
                node.path("step").longValue(),
                number(node, "loss"),
                number(node, "grad_norm"),
                number(node, "lr"),
                node.path("tokens").longValue(),
                node.path("tokens_total").longValue(),
                number(node, "seconds"),
                number(node, "tokens_per_second"),
                node.path("mfu").isNumber() ? node.path("mfu").doubleValue() : null,
                node.path("workers").intValue(),
                node.path("generation").longValue(),
                node.has(VALIDATION_LOSS) ? (Double) number(node, VALIDATION_LOSS) : null,
                node.has(VALIDATION_LOSS_BEFORE) ? (Double) number(node, VALIDATION_LOSS_BEFORE) : null,
                node.path("data_wait").doubleValue());
    }

    private static double number(JsonNode node, String key) {
        return node.path(key).isNumber() ? node.path(key).doubleValue() : Double.NaN;
    }
}
