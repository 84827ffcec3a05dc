package org.steelworks.core.job;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeReader;

/**
 * A recipe to read, in a form that can be sent to another process.
 *
 * @param name the recipe's name in error messages
 * @param folder the base for relative paths
 * @param options {@code key=value} pairs, as in {@link Overrides}
 * @param runRecipe the recipe of the job being continued, whose pinned hub commits are reused, or null
 * @param runDir the folder of that job, or null
 */
public record RecipeSource(
        String text, String name, String folder, List<String> options, String runRecipe, String runDir) {
    /** The name of a job's stored recipe. */
    public static final String RECIPE_FILE = "recipe.resolved.yaml";

    /** Creates the source of a new job's recipe, with no pinned hub commits to reuse. */
    public RecipeSource(String text, String name, String folder, List<String> options) {
        this(text, name, folder, options, null, null);
    }

    /** Parses and resolves the recipe. This opens the model files that it references. */
    public Recipe readWith(RecipeReader recipes) {
        RecipeReader reader = runRecipe == null ? recipes : recipes.forResume(runRecipe, Path.of(runDir));
        return reader.read(text, name, Path.of(folder), new Overrides(options, Map.of()));
    }
}
