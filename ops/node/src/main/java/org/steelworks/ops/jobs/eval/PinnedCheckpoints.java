package org.steelworks.ops.jobs.eval;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.id.JobId;

/** Keeps several checkpoints of a run available while a job needs them. See {@link PinnedCheckpoint}. */
final class PinnedCheckpoints {
    private final PinnedCheckpoint handle;
    private final Path path;

    private PinnedCheckpoints(PinnedCheckpoint handle, Path path) {
        this.handle = handle;
        this.path = path;
    }

    /**
     * Pins all complete checkpoints before the given step.
     *
     * @param checkpoints the checkpoint folder, which need not exist
     */
    static PinnedCheckpoints pin(Path checkpoints, long beforeStep, JobId job) throws IOException {
        PinnedCheckpoint handle = PinnedCheckpoint.of(checkpoints.resolve(CheckpointMetadata.folder(0)), job);
        if (Files.isDirectory(checkpoints)) {
            for (CheckpointCatalog.Listing listing : new CheckpointCatalog(new DirectoryStore(checkpoints)).list()) {
                if (listing.complete() && listing.step() < beforeStep) {
                    PinnedCheckpoint.of(checkpoints.resolve(CheckpointMetadata.folder(listing.step())), job)
                            .pin();
                }
            }
        }
        return new PinnedCheckpoints(handle, handle.folder().orElse(checkpoints));
    }

    /**
     * Returns the folder of pinned checkpoints, or the run's checkpoint folder if none could be pinned. Returns null if
     * that folder does not exist yet.
     */
    Path path() {
        return Files.isDirectory(path) ? path : null;
    }

    void release() throws IOException {
        handle.release();
    }
}
