package org.steelworks.ops.run.finetune;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.core.io.Disk;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.shard.format.InvalidShard;
import org.steelworks.ops.run.data.RunData;
import org.steelworks.ops.run.recipe.FolderRecipe;

/**
 * Ensures that re-encoding never changes the tokenized rows of a started run. The rows may be missing, for example on a
 * standby node that took over before it had copied them. Re-encoded rows are kept only if they reproduce the run's
 * recipe digest.
 */
final class ReencodingGuard {
    private static final String BACKUP = TuningRun.FOLDER + ".old";

    /** Writes the rows into the run's folder. */
    interface Encoding {
        void run() throws IOException;
    }

    private ReencodingGuard() {}

    /** Encodes a run's rows. If that fails for a started run, its previous files are restored. */
    static void guard(RunSpec.Training spec, Path dir, Encoding encoding) throws IOException {
        String digest = FolderRecipe.digest(dir);
        if (digest == null || FolderRecipe.steps(dir) == 0) {
            encoding.run();
            return;
        }
        Path rows = dir.resolve(TuningRun.FOLDER);
        Path backup = dir.resolve(BACKUP);
        if (Files.exists(rows) && !Files.exists(backup)) {
            Files.move(rows, backup);
        }
        try {
            encoding.run();
            if (!hasDigest(spec, dir, digest)) {
                throw new IOException(
                        rows + " is missing or incomplete, and encoding the examples again gives other rows"
                                + " than the run began with: the files, the model or the version of Steelworks changed."
                                + " Restore that folder, or start the run in another folder");
            }
        } catch (IOException | RuntimeException e) {
            Disk.delete(rows);
            if (Files.exists(backup)) {
                Files.move(backup, rows);
            }
            throw e;
        }
        Disk.delete(backup);
    }

    private static boolean hasDigest(RunSpec.Training spec, Path dir, String digest) throws IOException {
        try {
            return digest.equals(RunData.recipeDigestOf(TuningRun.read(spec, dir), dir));
        } catch (InvalidShard changed) {
            return false;
        }
    }
}
