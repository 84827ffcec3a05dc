package org.steelworks.core.recipe;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What stands above the recipe file.
 *
 * @param options {@code a.b=c} as given to {@code --set}; the last one of a key wins, values are YAML
 * @param environment variables; those named {@code STEEL_SECTION__KEY} count, so {@code STEEL_TRAIN__STEPS} sets
 *     {@code train.steps}
 */
public record Overrides(List<String> options, Map<String, String> environment) {
    public Overrides {
        options = List.copyOf(options);
        environment = Map.copyOf(environment);
    }

    /** What is for a pipeline's stage, counted from 1: {@code stages.2.train.steps=10} sets {@code train.steps} of the second. */
    Overrides ofStage(int number) {
        String option = option(number);
        String variable = variable(number);
        List<String> stageOptions = new ArrayList<>();
        options.stream()
                .map(String::strip)
                .filter(text -> text.startsWith(option))
                .forEach(text -> stageOptions.add(text.substring(option.length())));
        Map<String, String> stageVariables = new HashMap<>();
        environment.forEach((name, text) -> {
            if (name.startsWith(variable)) {
                stageVariables.put("STEEL_" + name.substring(variable.length()), text);
            }
        });
        return new Overrides(stageOptions, stageVariables);
    }

    /** What is for none of so many stages. */
    Overrides without(int stages) {
        List<String> others = new ArrayList<>(options);
        Map<String, String> variables = new HashMap<>(environment);
        for (int number = 1; number <= stages; number++) {
            String option = option(number);
            String variable = variable(number);
            others.removeIf(text -> text.strip().startsWith(option));
            variables.keySet().removeIf(name -> name.startsWith(variable));
        }
        return new Overrides(others, variables);
    }

    private static String option(int stage) {
        return RecipeKeys.STAGES + "." + stage + ".";
    }

    private static String variable(int stage) {
        return "STEEL_STAGES__" + stage + "__";
    }

    /** The file alone. */
    public static Overrides none() {
        return new Overrides(List.of(), Map.of());
    }
}
