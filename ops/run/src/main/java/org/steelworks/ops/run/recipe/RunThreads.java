package org.steelworks.ops.run.recipe;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.gpu.kernel.DeviceFingerprint;
import org.steelworks.ops.run.folder.RunFolder;

/**
 * The number of compute threads per worker of a stored run.
 *
 * @param recorded the count in the recipe, which keeps its initial value
 * @param current the count in the newest chapter
 */
public record RunThreads(int recorded, int current) {
    private static final String KEY = FixedRecipeKeys.THREADS.substring(FixedRecipeKeys.THREADS.indexOf('.') + 1);

    /** Reads the counts from a run folder, or returns null if it has no steps. Blocks on disk I/O. */
    public static @Nullable RunThreads of(Path dir, RecipeReader recipes) throws IOException {
        String recipe = FolderRecipe.recorded(dir);
        if (recipe.isEmpty() || FolderRecipe.steps(dir) == 0) {
            return null;
        }
        int recorded = Integer.parseInt(
                recipes.fixedKeys(recipe, RunFolder.RECIPE, dir).values().get(FixedRecipeKeys.THREADS));
        Chapter newest = StepLedgerReader.chapter(new DirectoryStore(dir), "");
        String chapterThreads = newest.fingerprint() == null
                ? null
                : newest.fingerprint().items().get(DeviceFingerprint.THREADS);
        return new RunThreads(recorded, chapterThreads == null ? recorded : Integer.parseInt(chapterThreads));
    }

    /** The text of a resolved recipe with another number of threads. */
    public static String withThreads(String resolved, int threads) {
        return resolved.replaceAll("(?m)^( *" + KEY + ": ).*$", "$1" + threads);
    }
}
