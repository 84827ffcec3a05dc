package org.steelworks.ops.cli.train;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.ops.run.files.FolderRecipe;

/**
 * The steps after the newest checkpoint, which a run recomputes when it resumes.
 *
 * @param saved the step of that checkpoint, or 0 if there is none
 * @param done the number of steps that the run has completed
 */
public record RepeatedSteps(long saved, long done) {
    /** Reads the step counts from a run's folder. Changes nothing on disk. */
    static RepeatedSteps of(Path run, Path checkpoints) throws IOException {
        long saved = Files.isDirectory(checkpoints)
                ? new CheckpointCatalog(new DirectoryStore(checkpoints)).newestStep()
                : 0;
        return new RepeatedSteps(saved, FolderRecipe.steps(run));
    }

    /** Returns a message for the user, or empty if no step is repeated. */
    public Optional<String> sentence() {
        if (done <= saved) {
            return Optional.empty();
        }
        String from = saved == 0 ? "No checkpoint was saved yet" : "The newest checkpoint is that of step " + saved;
        String steps = done == saved + 1 ? "step " + done + " is" : "steps " + (saved + 1) + " to " + done + " are";
        return Optional.of(from + ": " + steps + " computed again (checkpoint.every_steps limits how many)");
    }
}
