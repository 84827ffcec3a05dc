package org.steelworks.eval.result;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.steelworks.eval.score.TaskScore;

/**
 * The content of a results file, with lm-eval's keys.
 *
 * @param model the model's name, as given by the user
 * @param arguments the arguments that affect the results
 * @param beganMillis the start time in epoch milliseconds
 * @param seconds the duration of the evaluation
 */
public record ResultsJson(String model, Map<String, String> arguments, long beganMillis, double seconds) {
    /** The version of the prompts and metrics. Increase it whenever a code change affects scores. */
    private static final double VERSION = 1.0;

    private static final String FILTER_SUFFIX = ",none";

    public ResultsJson {
        arguments = Map.copyOf(arguments);
    }

    /**
     * Builds the file's root object.
     *
     * @param settings the settings of each task
     */
    public ObjectNode toJson(List<TaskScore> tasks, List<TaskScore.Group> groups, Map<String, ObjectNode> settings) {
        ObjectNode root = JsonNodeFactory.instance.objectNode();
        ObjectNode results = root.putObject("results");
        for (TaskScore.Group group : groups) {
            putMetrics(
                    results.putObject(group.name()).put("alias", group.alias()).put("name", group.name()),
                    group.metrics());
        }
        for (TaskScore task : tasks) {
            ObjectNode node = results.putObject(task.name());
            node.put("alias", task.alias()).put("name", task.name()).put("sample_len", task.samples());
            putMetrics(node, task.metrics());
        }
        ObjectNode grouped = root.putObject("groups");
        ObjectNode members = root.putObject("group_subtasks");
        for (TaskScore.Group group : groups) {
            putMetrics(grouped.putObject(group.name()).put("alias", group.alias()), group.metrics());
            ArrayNode names = members.putArray(group.name());
            group.members().forEach(names::add);
        }
        putTaskDetails(root, tasks, groups, settings);
        putMetadata(root);
        return root;
    }

    private static void putMetrics(ObjectNode node, Map<String, Double> metrics) {
        metrics.forEach((name, value) -> {
            if (Double.isFinite(value)) {
                node.put(name + FILTER_SUFFIX, value);
            } else {
                node.put(name + FILTER_SUFFIX, "N/A");
            }
        });
    }

    private static void putTaskDetails(
            ObjectNode root, List<TaskScore> tasks, List<TaskScore.Group> groups, Map<String, ObjectNode> settings) {
        ObjectNode configs = root.putObject("configs");
        ObjectNode versions = root.putObject("versions");
        ObjectNode shots = root.putObject("n-shot");
        ObjectNode higherIsBetter = root.putObject("higher_is_better");
        ObjectNode counts = root.putObject("n-samples");
        ObjectNode coverage = root.putObject("coverage");
        for (TaskScore.Group group : groups) {
            versions.put(group.name(), group.version());
            ObjectNode directions = higherIsBetter.putObject(group.name());
            // lm-eval writes neither n-shot nor metric directions for a group of groups
            tasks.stream()
                    .filter(task -> group.members().contains(task.name()))
                    .findFirst()
                    .ifPresent(task -> {
                        shots.put(group.name(), task.fewShot());
                        task.higherIsBetter().forEach((metric, higher) -> {
                            if (group.metrics().containsKey(metric)) {
                                directions.put(metric, higher);
                            }
                        });
                    });
            if (!group.coverage().isEmpty()) {
                coverage.put(group.name(), group.coverage());
            }
        }
        for (TaskScore task : tasks) {
            configs.set(task.name(), settings.get(task.name()));
            versions.put(task.name(), version(settings.get(task.name())));
            shots.put(task.name(), task.fewShot());
            ObjectNode directions = higherIsBetter.putObject(task.name());
            task.higherIsBetter().forEach(directions::put);
            counts.putObject(task.name()).put("original", task.available()).put("effective", task.samples());
        }
    }

    private static double version(ObjectNode settings) {
        return settings.path("metadata").path("version").asDouble(VERSION);
    }

    private void putMetadata(ObjectNode root) {
        String modelArgs = arguments.entrySet().stream()
                .sorted(Map.Entry.comparingByKey())
                .map(entry -> entry.getKey() + "=" + entry.getValue())
                .collect(Collectors.joining(","));
        ObjectNode config = root.putObject("config");
        config.put("model", "steel").put("model_args", modelArgs).put("batch_size", 1);
        config.put("device", arguments.get("device"));
        if (arguments.getOrDefault("limit", "").isEmpty()) {
            config.putNull("limit");
        } else {
            config.put("limit", Long.parseLong(arguments.get("limit")));
        }
        root.putNull("git_hash");
        root.put("date", beganMillis / 1000.0);
        root.putObject("task_hashes");
        root.put("model_source", "steel");
        root.put("model_name", model).put("model_name_sanitized", ResultsWriter.sanitised(model));
        root.putNull("system_instruction").putNull("system_instruction_sha");
        root.put("fewshot_as_multiturn", false);
        root.putNull("chat_template").putNull("chat_template_sha");
        root.put("total_evaluation_time_seconds", String.format(Locale.ROOT, "%.3f", seconds));
    }
}
