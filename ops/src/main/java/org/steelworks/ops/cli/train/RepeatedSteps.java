package org.steelworks.ops.cli.train;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.ops.run.files.FolderRecipe;

/**
 * The steps that a run computes again when it is taken up: those behind its newest checkpoint.
 *
 * @param saved step of that checkpoint, 0 for none
 * @param done steps that the run has taken
 */
public record RepeatedSteps(long saved, long done) {
    /** Those of a run in a folder. Only reads; blocks on the disk. */
    static RepeatedSteps of(Path run, Path checkpoints) throws IOException {
        long saved = Files.isDirectory(checkpoints)
                ? new CheckpointCatalog(new DirectoryStore(checkpoints)).newestStep()
                : 0;
        return new RepeatedSteps(saved, FolderRecipe.steps(run));
    }

    /** For people; empty where there are none. */
    public Optional<String> sentence() {
        if (done <= saved) {
            return Optional.empty();
        }
        String from = saved == 0 ? "No checkpoint was saved yet" : "The newest checkpoint is that of step " + saved;
        String steps = done == saved + 1 ? "step " + done + " is" : "steps " + (saved + 1) + " to " + done + " are";
        return Optional.of(from + ": " + steps + " computed again (checkpoint.every_steps limits how many)");
    }
}
