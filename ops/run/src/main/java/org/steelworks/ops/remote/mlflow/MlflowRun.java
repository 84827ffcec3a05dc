package org.steelworks.ops.remote.mlflow;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.HashMap;
import java.util.Map;

/**
 * A run as an MLflow server has it.
 *
 * @param endMs the end time in epoch milliseconds, or 0
 * @param latest each metric's point with the highest step
 */
public record MlflowRun(
        String id,
        String experimentId,
        String status,
        long endMs,
        boolean deleted,
        Map<String, String> params,
        Map<String, String> tags,
        Map<String, Point> latest) {

    /** One value of a metric. The components have the names of the REST API. */
    public record Point(String key, double value, long timestamp, long step) {}

    static MlflowRun of(JsonNode run) {
        Map<String, Point> latest = new HashMap<>();
        for (JsonNode point : run.at("/data/metrics")) {
            String key = point.path("key").asText();
            latest.put(
                    key,
                    new Point(
                            key,
                            point.path("value").asDouble(),
                            point.path("timestamp").asLong(),
                            point.path("step").asLong()));
        }
        JsonNode info = run.path("info");
        return new MlflowRun(
                info.path("run_id").asText(),
                info.path("experiment_id").asText(),
                info.path("status").asText(),
                info.path("end_time").asLong(),
                info.path("lifecycle_stage").asText().equals("deleted"),
                pairs(run.at("/data/params")),
                pairs(run.at("/data/tags")),
                latest);
    }

    private static Map<String, String> pairs(JsonNode list) {
        Map<String, String> pairs = new HashMap<>();
        list.forEach(
                pair -> pairs.put(pair.path("key").asText(), pair.path("value").asText()));
        return pairs;
    }
}
