package org.steelworks.ops.run.curves;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.steelworks.checkpoint.ledger.JsonLinesFile;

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

    private static final String STEP = "step";
    private static final String LINE_START = "{\"step\":";
    private static final Set<String> INTEGERS =
            Set.of("tokens", "tokens_total", "workers", "generation", JsonLinesFile.CHAPTER);

    private StepMetricsJson() {}

    /** Serializes a step. */
    public static ObjectNode object(StepMetrics metrics) {
        ObjectNode node = JsonNodeFactory.instance.objectNode().put(STEP, metrics.step());
        metrics.values().forEach((name, value) -> {
            if (!Double.isFinite(value)) {
                node.putNull(name);
            } else if (INTEGERS.contains(name)) {
                node.put(name, value.longValue());
            } else {
                node.put(name, value);
            }
        });
        return node;
    }

    /** Returns a line's step. Parses the rest of the line only if the step is not its first field. */
    static long step(String line) throws IOException {
        int end = line.indexOf(',');
        if (end < 0 || !line.startsWith(LINE_START)) {
            return parse(line).step();
        }
        try {
            return Long.parseLong(line.substring(LINE_START.length(), end).strip());
        } catch (NumberFormatException e) {
            throw new IOException("the line's step is not a whole number", e);
        }
    }

    /** Returns empty for a damaged line. */
    static Optional<StepMetrics> tryParse(String line) {
        try {
            return Optional.of(parse(line));
        } catch (IOException damaged) {
            return Optional.empty();
        }
    }

    static StepMetrics parse(String line) throws IOException {
        return parse(JSON.readTree(line));
    }

    public static StepMetrics parse(JsonNode node) throws IOException {
        if (!node.path(STEP).isIntegralNumber()) {
            throw new IOException("the line has no step");
        }
        Map<String, Double> values = new LinkedHashMap<>();
        for (Map.Entry<String, JsonNode> field : node.properties()) {
            JsonNode value = field.getValue();
            if (!field.getKey().equals(STEP) && (value.isNumber() || value.isNull())) {
                values.put(field.getKey(), value.asDouble(Double.NaN));
            }
        }
        return new StepMetrics(node.path(STEP).longValue(), values);
    }
}
