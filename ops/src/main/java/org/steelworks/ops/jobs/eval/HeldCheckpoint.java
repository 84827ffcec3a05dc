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

/**
 * A run's checkpoint while a job scores it or computes on from it: the run may let it go, but processes that start later need it, too. Its files get
 * a second name in the run's folder, {@code scoring-JOB/step-…}, which takes no room as long as the first is there.
 */
final class HeldCheckpoint {
    private static final Logger LOG = LoggerFactory.getLogger(HeldCheckpoint.class);

    private final JobId job;
    private final Path model;
    /** Null where the model is no checkpoint of a run. */
    private final Path folder;

    private HeldCheckpoint(JobId job, Path model, Path folder) {
        this.job = job;
        this.model = model;
        this.folder = folder;
    }

    /** The model of a job, which is held where it is a run's checkpoint; nothing is written yet. */
    static HeldCheckpoint of(Path model, JobId job) {
        Path place = model.getParent();
        boolean checkpoint = place != null
                && place.getParent() != null
                && place.endsWith(CheckpointLocation.FOLDER)
                && model.getFileName().toString().startsWith("step-");
        return new HeldCheckpoint(job, model, checkpoint ? place.resolveSibling("scoring-" + job) : null);
    }

    /** Holds it. Where the run's folder cannot be written, the job has to do without. */
    void hold() {
        if (folder == null || Files.exists(copy()) || !Files.isDirectory(model)) {
            return;
        }
        Path part = folder.resolve("part");
        try {
            Disk.delete(part);
            Files.createDirectories(part);
            for (Path file : Disk.list(model)) {
                Files.createLink(part.resolve(file.getFileName()), file);
            }
            Disk.rename(part, copy());
        } catch (IOException | UnsupportedOperationException e) {
            LOG.warn(
                    "{} cannot be retained for job {}, so the run may delete it while it is in use: {}",
                    model,
                    job,
                    e.toString());
        }
    }

    private Path copy() {
        return folder.resolve(model.getFileName());
    }

    /** Where it is now. */
    Path place() {
        return folder == null || Files.exists(model) || !Files.exists(copy()) ? model : copy();
    }

    /** Folder of what the job holds; empty where it holds nothing. */
    Optional<Path> folder() throws IOException {
        if (folder == null || !Files.isDirectory(folder)) {
            return Optional.empty();
        }
        boolean some = !new CheckpointCatalog(new DirectoryStore(folder)).list().isEmpty();
        return some ? Optional.of(folder) : Optional.empty();
    }

    void release() throws IOException {
        if (folder != null && Files.isDirectory(folder)) {
            Disk.delete(folder);
        }
    }
}
