package org.steelworks.data.clean.recipe;

import java.util.List;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.clean.contamination.DecontaminationFilter;

/**
 * The source of an operator recipe, from which another process can create the same operators.
 *
 * @param file an absolute path that gives the recipe's name and the base for relative paths. It need not exist.
 * @param yaml the recipe's text
 * @param skipped the names of the operators to omit
 * @param confined whether programs run without the node's credentials
 */
public record RecipeText(
        String file, String yaml, List<String> skipped, Decontamination decontamination, boolean confined) {
    public RecipeText {
        skipped = List.copyOf(skipped);
    }

    public RecipeText(String file, String yaml) {
        this(file, yaml, List.of(), Decontamination.NONE, false);
    }

    /** Returns a copy that knows which questions are common in the corpus, like the recipe of a plan. */
    public RecipeText asPlanned(OperatorRecipe planned) {
        List<String> common = DecontaminationFilter.in(planned)
                .map(DecontaminationFilter::common)
                .orElse(List.of());
        return new RecipeText(file, yaml, skipped, new Decontamination(decontamination.paths(), common), confined);
    }

    /** Parses the recipe, creates its operators and loads their model files. */
    public OperatorRecipeReader.RecipeFile read() {
        return new OperatorRecipeReader(OperatorRegistry.standard()).read(this);
    }
}
