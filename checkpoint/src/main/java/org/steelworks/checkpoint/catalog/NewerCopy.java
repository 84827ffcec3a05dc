package org.steelworks.checkpoint.catalog;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.io.Disk;
import org.steelworks.core.json.Mappers;

/**
 * A note that a run's folder lacks the checkpoint with which its job ended. It lies beside the folder, which may be
 * missing, and has no effect once the checkpoint has arrived.
 *
 * @param node the control node that saved the checkpoint
 */
public record NewerCopy(String job, long step, String node) {
    /** The end of the note's file name. */
    public static final String SUFFIX = ".behind";

    /** A folder is older than its job. */
    public static final class Behind extends IOException {
        private Behind(String message) {
            super(message);
        }
    }

    private static Path file(Path run) throws IOException {
        Path folder =
                Files.exists(run) ? run.toRealPath() : run.toAbsolutePath().normalize();
        return folder.resolveSibling("." + folder.getFileName() + SUFFIX);
    }

    /** Returns the highest step among the checkpoints of a run's folder, whether or not they are intact, or 0. */
    public static long newestStep(Path checkpoints) throws IOException {
        return Files.isDirectory(checkpoints)
                ? new CheckpointCatalog(new DirectoryStore(checkpoints))
                        .list().stream()
                                .mapToLong(CheckpointCatalog.Listing::step)
                                .max()
                                .orElse(0)
                : 0;
    }

    /** Writes the note if the folder lacks the checkpoint, and otherwise removes an earlier one. */
    public void noteFor(Path run) throws IOException {
        if (newestStep(run.resolve(CheckpointLocation.FOLDER)) >= step) {
            remove(run);
        } else {
            Disk.createFolders(file(run).getParent());
            Disk.replace(file(run), Mappers.JSON.writeValueAsString(this));
        }
    }

    public static void remove(Path run) throws IOException {
        Files.deleteIfExists(file(run));
    }

    /** Throws {@link Behind} if a note says that the folder is out of date, and it still is. */
    public static void requireCurrent(Path run) throws IOException {
        Path file = file(run);
        if (!Files.isRegularFile(file)) {
            return;
        }
        NewerCopy newer;
        try {
            newer = Mappers.JSON.readValue(Files.readAllBytes(file), NewerCopy.class);
        } catch (NoSuchFileException e) {
            return;
        }
        long here = newestStep(run.resolve(CheckpointLocation.FOLDER));
        if (here < newer.step) {
            throw new Behind("job " + newer.job + " saved step " + newer.step + " on the control node " + newer.node
                    + ", but the copy in " + run + (here == 0 ? " has no checkpoint" : " ends at step " + here)
                    + ". Start " + newer.node + ", and try again once the folder has been copied. If its disk is lost,"
                    + " delete " + file + " to use this copy");
        }
    }
}
