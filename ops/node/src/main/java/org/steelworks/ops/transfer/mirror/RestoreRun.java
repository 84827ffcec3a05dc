package org.steelworks.ops.transfer.mirror;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.remote.s3.S3Settings;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.history.RunInputs;
import org.steelworks.ops.run.inputs.InputCheck;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.recipe.RunRecipes;

/**
 * Restores a new job's folder from its mirror. The result describes what was restored, and is empty for a new run. It
 * fails if the storage is unreachable, because the mirror may hold the run.
 *
 * @param recipe the job's resolved recipe
 * @param access authorizes the paths that the restored files refer to; null if the job may use any file
 * @param probe runs if there is nothing to restore
 */
public record RestoreRun(Mirror mirror, String recipe, InputCheck access, MirrorProbe probe)
        implements ChildTask<Reason> {
    @Override
    public ChildTask.Kind kind() {
        return ChildTask.Kind.JOB;
    }

    @Override
    public String activity() {
        return "restoring " + mirror.dir() + " from " + mirror.url();
    }

    @Override
    public Reason run(TaskProgress progress) throws IOException {
        return run(S3Settings.ofEnvironment(), progress);
    }

    /** Restores with explicit S3 settings instead of the environment's. */
    public Reason run(S3Settings settings, TaskProgress progress) throws IOException {
        MirrorRestore.Listener listener = new JobRestoreListener(access, progress) {
            private String mirroredRecipe = "";

            @Override
            public void checkRecipe(Path staged) throws IOException {
                mirroredRecipe = FolderRecipe.recorded(staged);
                requireNone(fixedKeys(recipe).differences(fixedKeys(mirroredRecipe)));
                // Use the job's recipe, because its paths and programs passed the access check and the mirrored
                // recipe's did not.
                FolderRecipe.replace(staged, recipe);
            }

            @Override
            public void checkRun(Path staged) throws IOException {
                super.checkRun(staged);
                requireNone(RunInputs.replacedInRestoredRun(mirroredRecipe, recipe, staged));
            }
        };
        try (MirrorRestore restore = new MirrorRestore(mirror, settings)) {

            restore.requireIdle(listener);
            Optional<Reason> restored = restore.restore(false, listener);
            if (restored.isEmpty()) {
                probe.run(settings);
            }
            return restored.orElse(Reason.NONE);
        }
    }

    private void requireNone(List<String> differences) throws MirrorConflict {
        if (!differences.isEmpty()) {
            throw new MirrorConflict(
                    mirror.url(),
                    "holds a run of another recipe: " + String.join("; ", differences)
                            + ". Give this run another mirror, or use that run's settings");
        }
    }

    private FixedRecipeKeys fixedKeys(String text) {
        return RunRecipes.reader().fixedKeys(text, RunFolder.RECIPE, mirror.dir());
    }
}
