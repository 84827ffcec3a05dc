package org.steelworks.ops.run.history;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.folder.RunDataFile;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.recipe.RunRecipes;

/** The files that a job has left in a run folder without training a step. They do not bind the next job. */
public final class EarlierAttempt {
    private EarlierAttempt() {}

    /**
     * Deletes the encoded examples and the starting model's copy, unless they are known to fit the recipe. The recorded
     * recipe is deleted last, so an interrupted call is repeated in full. Blocks on disk I/O.
     *
     * @param restricted whether the job may use only the files that passed its access check
     * @return whether the folder has to be prepared again
     */
    public static boolean discardIfOutdated(Recipe recipe, Path dir, boolean restricted) throws IOException {
        RunSpec.Training run = recipe.training();
        Path checkpoints = RunFolder.checkpoints(dir, run.checkpoint());
        if (run.fork() != null
                || RunInputCopies.hasStarted(dir)
                || (Files.isDirectory(checkpoints)
                        && !new CheckpointCatalog(new DirectoryStore(checkpoints))
                                .publishedSteps()
                                .isEmpty())) {
            return false;
        }
        boolean hasRecipe = FolderRecipe.digest(dir) != null;
        if (hasRecipe
                && FolderRecipe.differences(dir, recipe.resolvedYaml(), RunRecipes.reader())
                        .isEmpty()
                && !RunInputs.anyDiffers(recipe.resolvedYaml(), dir, restricted)) {
            return false;
        }
        boolean wasEncoded = TuningRun.isPrepared(dir);
        DataRecord data = hasRecipe ? RunDataFile.read(dir) : null;
        // Shards that the user has added are kept.
        if (data != null && data.changes().isEmpty()) {
            Disk.deleteDurably(dir.resolve(RunDataFile.FILE));
        }
        TuningRun.discard(run, dir);
        if (hasRecipe) {
            Disk.deleteDurably(dir.resolve(RunFolder.RECIPE));
        }
        return wasEncoded;
    }
}
