package org.steelworks.ops.jobs.eval;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.id.JobId;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.run.scores.ScoredChapters;

/**
 * Keeps a run's checkpoint available while a job scores it or replays from it. The run may delete the checkpoint, but
 * processes that start later still need it. Its files are therefore hard-linked into {@code scoring-JOB/step-…} in the
 * run folder, which uses no extra space while the checkpoint exists.
 */
final class PinnedCheckpoint {
    private static final Logger LOG = LoggerFactory.getLogger(PinnedCheckpoint.class);

    private final JobId job;
    private final Path model;
    /** Null if the model is not a run's checkpoint. */
    private final Path folder;

    private PinnedCheckpoint(JobId job, Path model, Path folder) {
        this.job = job;
        this.model = model;
        this.folder = folder;
    }

    /** Creates a handle without writing anything. Only a run's checkpoint can be pinned. */
    static PinnedCheckpoint of(Path model, JobId job) {
        Path parent = model.getParent();
        boolean isCheckpoint = parent != null
                && parent.getParent() != null
                && parent.endsWith(CheckpointLocation.FOLDER)
                && model.getFileName().toString().startsWith("step-");
        return new PinnedCheckpoint(job, model, isCheckpoint ? parent.resolveSibling("scoring-" + job) : null);
    }

    /** Creates the hard links. If that fails, it logs a warning and the job continues without them. */
    void pin() {
        if (folder == null || Files.exists(linkedCopy()) || !Files.isDirectory(model)) {
            return;
        }
        Path tempDir = folder.resolve("part");
        try {
            Disk.delete(tempDir);
            Files.createDirectories(tempDir);
            ScoredChapters.noteForCopy(model, linkedCopy());
            for (Path file : Disk.list(model)) {
                Files.createLink(tempDir.resolve(file.getFileName()), file);
            }
            Disk.rename(tempDir, linkedCopy());
        } catch (IOException | UnsupportedOperationException e) {
            LOG.warn(
                    "{} cannot be retained for job {}, so the run may delete it while it is in use: {}",
                    model,
                    job,
                    e.toString());
        }
    }

    private Path linkedCopy() {
        return folder.resolve(model.getFileName());
    }

    /** The checkpoint's path, or the linked copy's path if the run has deleted it. */
    Path path() {
        return folder == null || Files.exists(model) || !Files.exists(linkedCopy()) ? model : linkedCopy();
    }

    /** Returns the folder of the job's pinned checkpoints, or empty if there are none. */
    Optional<Path> folder() throws IOException {
        if (folder == null || !Files.isDirectory(folder)) {
            return Optional.empty();
        }
        boolean hasCheckpoints =
                !new CheckpointCatalog(new DirectoryStore(folder)).list().isEmpty();
        return hasCheckpoints ? Optional.of(folder) : Optional.empty();
    }

    void release() throws IOException {
        if (folder != null && Files.isDirectory(folder)) {
            Disk.delete(folder);
        }
    }
}
