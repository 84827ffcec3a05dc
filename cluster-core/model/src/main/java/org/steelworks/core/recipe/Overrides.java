package org.steelworks.core.recipe;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Settings that override the recipe file.
 *
 * @param options {@code a.b=c} pairs from {@code --set}. Values are YAML, and the last value of a key wins
 * @param environment the environment variables. Only names like {@code STEEL_SECTION__KEY} are used, so
 *     {@code STEEL_TRAIN__STEPS} sets {@code train.steps}
 */
public record Overrides(List<String> options, Map<String, String> environment) {
    public Overrides {
        options = List.copyOf(options);
        environment = Map.copyOf(environment);
    }

    /**
     * Returns the overrides of one pipeline stage, numbered from 1. For example, {@code stages.2.train.steps=10} sets
     * {@code train.steps} in the second stage.
     */
    Overrides forStage(int stageNumber) {
        String optionPrefix = optionPrefix(stageNumber);
        String variablePrefix = variablePrefix(stageNumber);
        List<String> stageOptions = new ArrayList<>();
        options.stream()
                .map(String::strip)
                .filter(text -> text.startsWith(optionPrefix))
                .forEach(text -> stageOptions.add(text.substring(optionPrefix.length())));
        Map<String, String> stageVariables = new HashMap<>();
        environment.forEach((name, text) -> {
            if (name.startsWith(variablePrefix)) {
                stageVariables.put("STEEL_" + name.substring(variablePrefix.length()), text);
            }
        });
        return new Overrides(stageOptions, stageVariables);
    }

    /** Returns a copy without the overrides of stages 1 to {@code stageCount}. */
    Overrides withoutStages(int stageCount) {
        List<String> remaining = new ArrayList<>(options);
        Map<String, String> variables = new HashMap<>(environment);
        for (int stageNumber = 1; stageNumber <= stageCount; stageNumber++) {
            String optionPrefix = optionPrefix(stageNumber);
            String variablePrefix = variablePrefix(stageNumber);
            remaining.removeIf(text -> text.strip().startsWith(optionPrefix));
            variables.keySet().removeIf(name -> name.startsWith(variablePrefix));
        }
        return new Overrides(remaining, variables);
    }

    private static String optionPrefix(int stage) {
        return RecipeKeys.STAGES + "." + stage + ".";
    }

    private static String variablePrefix(int stage) {
        return "STEEL_STAGES__" + stage + "__";
    }

    /** Returns an empty set of overrides. */
    public static Overrides none() {
        return new Overrides(List.of(), Map.of());
    }
}
