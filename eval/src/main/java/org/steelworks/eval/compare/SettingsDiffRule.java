package org.steelworks.eval.compare;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Finds the settings that differ between two results files. */
final class SettingsDiffRule {
    private static final List<String> TASK_SETTINGS = List.of(
            "style",
            "split",
            "num_fewshot",
            "reward",
            "environment",
            "turns",
            "max_new_tokens",
            "observation",
            "environment_reward",
            "reward_weights");
    /** Arguments that identify the model. They are expected to differ and are not reported. */
    private static final Set<String> MODEL_ARGUMENTS = Set.of("pretrained", "weights_digest", "tokenizer_digest");

    private SettingsDiffRule() {}

    /** Returns the differences in the arguments of the whole evaluations, except those that identify the model. */
    static List<Difference> ofEvaluations(JsonNode first, JsonNode second) {
        Map<String, String> firstArguments = arguments(first);
        Map<String, String> secondArguments = arguments(second);
        Set<String> names = new TreeSet<>(firstArguments.keySet());
        names.addAll(secondArguments.keySet());
        names.removeAll(MODEL_ARGUMENTS);
        List<Difference> differences = new ArrayList<>();
        for (String name : names) {
            addIfDifferent(
                    differences, name, firstArguments.getOrDefault(name, ""), secondArguments.getOrDefault(name, ""));
        }
        return differences;
    }

    /** Parses {@code model_args}. A value may contain commas, unless a name and an equals sign follow the comma. */
    private static Map<String, String> arguments(JsonNode results) {
        Map<String, String> arguments = new LinkedHashMap<>();
        for (String pair : results.path("config").path("model_args").asText().split(",(?=[a-z_]+=)")) {
            int equalsIndex = pair.indexOf('=');
            if (equalsIndex > 0) {
                arguments.put(pair.substring(0, equalsIndex), pair.substring(equalsIndex + 1));
            }
        }
        return arguments;
    }

    /** Returns the differences in the version and settings of one task or group. */
    static List<Difference> ofTask(JsonNode first, JsonNode second, String task) {
        List<Difference> differences = new ArrayList<>();
        addIfDifferent(
                differences,
                "version",
                first.path("versions").path(task).asText(),
                second.path("versions").path(task).asText());
        JsonNode firstConfig = first.path("configs").path(task);
        JsonNode secondConfig = second.path("configs").path(task);
        for (String setting : TASK_SETTINGS) {
            addIfDifferent(
                    differences,
                    setting,
                    firstConfig.path(setting).asText(),
                    secondConfig.path(setting).asText());
        }
        return differences;
    }

    private static void addIfDifferent(List<Difference> differences, String name, String first, String second) {
        if (!first.equals(second)) {
            differences.add(new Difference(name, first, second));
        }
    }
}
