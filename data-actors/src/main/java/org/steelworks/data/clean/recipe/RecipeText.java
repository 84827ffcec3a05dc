package org.steelworks.data.clean.recipe;

import java.util.List;

/**
 * The source of an operator recipe, from which another process can create the same operators.
 *
 * @param file an absolute path that gives the recipe's name and the base for relative paths. It need not exist.
 * @param yaml the recipe's text
 * @param skipped the names of the operators to omit
 */
public record RecipeText(String file, String yaml, List<String> skipped) {
    public RecipeText {
        skipped = List.copyOf(skipped);
    }

    public RecipeText(String file, String yaml) {
        this(file, yaml, List.of());
    }

    /** Parses the recipe, creates its operators and loads their model files. */
    public OperatorRecipeReader.RecipeFile read() {
        return new OperatorRecipeReader(OperatorRegistry.standard())
                .read(file, yaml)
                .without(skipped);
    }
}
