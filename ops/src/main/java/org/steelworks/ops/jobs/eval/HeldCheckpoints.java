package org.steelworks.ops.jobs.eval;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.format.CheckpointFacts;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.id.JobId;

/** Keeps several checkpoints of a run available while a job needs them. See {@link HeldCheckpoint}. */
final class HeldCheckpoints {
    private final HeldCheckpoint any;
    private final Path place;

    private HeldCheckpoints(HeldCheckpoint any, Path place) {
        this.any = any;
        this.place = place;
    }

    /**
     * Holds all complete checkpoints before the given step.
     *
     * @param checkpoints the checkpoint folder, which need not exist
     */
    static HeldCheckpoints hold(Path checkpoints, long before, JobId job) throws IOException {
        HeldCheckpoint any = HeldCheckpoint.of(checkpoints.resolve(CheckpointFacts.folder(0)), job);
        if (Files.isDirectory(checkpoints)) {
            for (CheckpointCatalog.Listing listing : new CheckpointCatalog(new DirectoryStore(checkpoints)).list()) {
                if (listing.complete() && listing.step() < before) {
                    HeldCheckpoint.of(checkpoints.resolve(CheckpointFacts.folder(listing.step())), job)
                            .hold();
                }
            }
        }
        return new HeldCheckpoints(any, any.folder().orElse(checkpoints));
    }

    /**
     * The folder of held checkpoints, or the run's own folder if none could be held. Null if that does not exist yet.
     */
    Path place() {
        return Files.isDirectory(place) ? place : null;
    }

    void release() throws IOException {
        any.release();
    }
}
