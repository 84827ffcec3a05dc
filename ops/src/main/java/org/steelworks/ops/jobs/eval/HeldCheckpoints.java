package org.steelworks.ops.jobs.eval;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.format.CheckpointFacts;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.id.JobId;

/** Several checkpoints of a run while a job needs them, see {@link HeldCheckpoint}. */
final class HeldCheckpoints {
    private final HeldCheckpoint any;
    private final Path place;

    private HeldCheckpoints(HeldCheckpoint any, Path place) {
        this.any = any;
        this.place = place;
    }

    /**
     * Holds those of earlier steps.
     *
     * @param checkpoints their folder, which may not be there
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

    /** Folder with them: the run's own where there can be no other; null before there is a checkpoint. */
    Path place() {
        return Files.isDirectory(place) ? place : null;
    }

    void release() throws IOException {
        any.release();
    }
}
