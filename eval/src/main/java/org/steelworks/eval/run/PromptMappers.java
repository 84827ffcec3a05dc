package org.steelworks.eval.run;

import java.util.List;
import java.util.stream.Collectors;
import org.steelworks.data.clean.Mapper;
import org.steelworks.data.clean.recipe.OperatorRecipeReader;
import org.steelworks.data.clean.recipe.OperatorRegistry;

/** The preprocessing operators applied to each prompt. */
record PromptMappers(List<Mapper> mappers) {

    /**
     * Looks up operators by name.
     *
     * @throws RuntimeException if a name is unknown. The message suggests the closest match.
     */
    static PromptMappers of(List<String> names) {
        if (names.isEmpty()) {
            return new PromptMappers(List.of());
        }
        // names are inserted into recipe YAML, so other characters could inject a parameter that names a file
        if (!names.stream().allMatch(name -> name.matches("[\\w.-]+"))) {
            throw new IllegalArgumentException(
                    "the prompt mappers " + names + " are not all names of operators; give names without parameters");
        }
        String yaml =
                names.stream().map(name -> "  - " + name + ":\n").collect(Collectors.joining("", "process:\n", ""));
        return new PromptMappers(new OperatorRecipeReader(OperatorRegistry.standard())
                .read("prompt mappers", yaml).recipe().operators().stream()
                        .map(operator -> {
                            if (operator instanceof Mapper mapper) {
                                return mapper;
                            }
                            throw new IllegalArgumentException(
                                    operator.name() + " does not rewrite text, so it cannot be a prompt mapper");
                        })
                        .toList());
    }

    String map(String text) {
        String mapped = text;
        for (Mapper mapper : mappers) {
            mapped = mapper.map(mapped);
        }
        return mapped;
    }
}
