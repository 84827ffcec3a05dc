package org.steelworks.ops.cli.train;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.ops.run.recipe.FolderRecipe;

/**
 * The steps after the newest checkpoint, which a run recomputes when it resumes.
 *
 * @param checkpointStep the step of that checkpoint, or 0 if there is none
 * @param completedSteps the number of steps that the run has completed
 */
public record RepeatedSteps(long checkpointStep, long completedSteps) {
    /** Reads the step counts from a run's folder. Changes nothing on disk. */
    static RepeatedSteps of(Path run, Path checkpoints) throws IOException {
        long checkpointStep = Files.isDirectory(checkpoints)
                ? new CheckpointCatalog(new DirectoryStore(checkpoints)).newestStep()
                : 0;
        return new RepeatedSteps(checkpointStep, FolderRecipe.steps(run));
    }

    /** Returns a message for the user, or empty if no step is repeated. */
    public Optional<String> message() {
        if (completedSteps <= checkpointStep) {
            return Optional.empty();
        }
        String from = checkpointStep == 0
                ? "No checkpoint was saved yet"
                : "The newest checkpoint is that of step " + checkpointStep;
        String steps = completedSteps == checkpointStep + 1
                ? "step " + completedSteps + " is"
                : "steps " + (checkpointStep + 1) + " to " + completedSteps + " are";
        return Optional.of(from + ": " + steps + " computed again (checkpoint.every_steps limits how many)");
    }

    /** Returns a warning for a run that has succeeded, if the checkpoint of its last step has been deleted since. */
    Optional<String> warningAfterSuccess(Path run) {
        return completedSteps <= checkpointStep
                ? Optional.empty()
                : Optional.of("warning: the run had already ended, so nothing was computed again. The checkpoint of its"
                        + " last step is missing. Name the model as " + run + "@" + completedSteps
                        + ", which rebuilds that step");
    }
}
