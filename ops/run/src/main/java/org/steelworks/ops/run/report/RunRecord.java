package org.steelworks.ops.run.report;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.run.curves.StepMetricsJson;
import org.steelworks.ops.run.files.ReasonJson;

/**
 * A summary of a run's metrics and events, across all interruptions.
 *
 * @param steps the number of recorded steps
 * @param firstLoss the loss of step 1; NaN without steps
 * @param lastLoss the loss of the last step; NaN without steps
 * @param kills the number of workers that were killed on request
 * @param recoverySeconds the seconds from each loss of a worker to the next decided step
 * @param seconds the total time of all steps
 * @param validationLosses the validation loss by step; step 0 is the untrained model
 * @param validationRewards the same for the held-out reward of GRPO
 */
public record RunRecord(
        long steps,
        double firstLoss,
        double lastLoss,
        int kills,
        List<Double> recoverySeconds,
        double seconds,
        NavigableMap<Long, Double> validationLosses,
        NavigableMap<Long, Double> validationRewards) {

    public RunRecord {
        recoverySeconds = List.copyOf(recoverySeconds);
    }

    /** Reads a run folder. Missing files count as empty. */
    public static RunRecord read(Path run) throws IOException {
        List<JsonNode> metrics = lines(run.resolve("metrics.jsonl"));
        int kills = 0;
        List<Double> recoverySeconds = new ArrayList<>();
        for (JsonNode event : lines(run.resolve("events.jsonl"))) {
            String type = event.path("type").asText();
            if (type.equals("recovered")) {
                recoverySeconds.add(event.path("recovery_seconds").asDouble());
            } else if (type.equals("lost") && ReasonJson.read(event).is(ReasonCode.KILLED_ON_REQUEST)) {
                kills++;
            }
        }
        double seconds = metrics.stream()
                .mapToDouble(step -> step.path("seconds").asDouble())
                .sum();
        NavigableMap<Long, Double> validationLosses =
                scores(metrics, StepMetricsJson.VALIDATION_LOSS_BEFORE, StepMetricsJson.VALIDATION_LOSS);
        NavigableMap<Long, Double> validationRewards =
                scores(metrics, StepMetricsJson.VALIDATION_REWARD_BEFORE, StepMetricsJson.VALIDATION_REWARD);
        if (metrics.isEmpty()) {
            return new RunRecord(
                    0, Double.NaN, Double.NaN, kills, recoverySeconds, seconds, validationLosses, validationRewards);
        }
        JsonNode last = metrics.get(metrics.size() - 1);
        return new RunRecord(
                last.path("step").asLong(),
                metrics.get(0).path("loss").asDouble(),
                last.path("loss").asDouble(),
                kills,
                recoverySeconds,
                seconds,
                validationLosses,
                validationRewards);
    }

    private static NavigableMap<Long, Double> scores(List<JsonNode> metrics, String beforeKey, String afterKey) {
        NavigableMap<Long, Double> scores = new TreeMap<>();
        for (JsonNode step : metrics) {
            if (step.has(beforeKey)) {
                scores.put(0L, step.get(beforeKey).asDouble(Double.NaN));
            }
            if (step.has(afterKey)) {
                scores.put(step.path("step").asLong(), step.get(afterKey).asDouble(Double.NaN));
            }
        }
        return scores;
    }

    /** Reads only complete lines, because a killed process may have left a partial one. */
    private static List<JsonNode> lines(Path file) throws IOException {
        if (!Files.exists(file)) {
            return List.of();
        }
        String text = Files.readString(file);
        List<JsonNode> lines = new ArrayList<>();
        for (String line : text.substring(0, text.lastIndexOf('\n') + 1).lines().toList()) {
            lines.add(JSON.readTree(line));
        }
        return lines;
    }
}
