package org.steelworks.ops.jobs.train;

import java.io.IOException;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.job.RunRequest;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.FolderRecipe;

/** Reads how far the folder of a run that has no coordinator yet is saved. Blocks on disk I/O. */
public record SavedSteps(RunRequest request) {
    /** Whether the ledger has steps after the newest checkpoint. */
    public boolean hasUnsaved() {
        try {
            long recorded = trains() ? FolderRecipe.steps(request.dir()) : 0;
            return recorded > 0 && recorded > checkpoints().newestStep();
        } catch (IOException e) {
            // No coordinator could save into this folder. Preparing it reports the error.
            return false;
        }
    }

    /** Returns 0 if there is none. */
    public long newestCheckpoint() {
        try {
            return trains() ? checkpoints().newestStep() : 0;
        } catch (IOException e) {
            LoggerFactory.getLogger(SavedSteps.class)
                    .warn("the checkpoints of {} cannot be listed: {}", request.dir(), e.getMessage());
            return 0;
        }
    }

    private boolean trains() {
        return request.recipe().spec().kind().trains();
    }

    private CheckpointCatalog checkpoints() {
        return new CheckpointCatalog(new DirectoryStore(
                RunFolder.checkpoints(request.dir(), request.recipe().training().checkpoint())));
    }
}
