package org.steelworks.core.job;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeReader;

/**
 * A recipe to read. It can be copied to another process.
 *
 * @param name what messages call it
 * @param folder against which relative paths are resolved
 * @param options as of {@link Overrides}
 * @param runRecipe that of the job whose run it continues, and whose commits of hub models it keeps; or null
 * @param runDir the folder of that job, or null
 */
public record RecipeSource(
        String text, String name, String folder, List<String> options, String runRecipe, String runDir) {
    /** A recipe that continues no other job. */
    public RecipeSource(String text, String name, String folder, List<String> options) {
        this(text, name, folder, options, null, null);
    }

    /** Opens the model files that the recipe names. */
    public Recipe readWith(RecipeReader recipes) {
        RecipeReader reader = runRecipe == null ? recipes : recipes.resuming(runRecipe, Path.of(runDir));
        return reader.read(text, name, Path.of(folder), new Overrides(options, Map.of()));
    }
}
