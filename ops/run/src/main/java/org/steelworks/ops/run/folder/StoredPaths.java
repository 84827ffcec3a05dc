package org.steelworks.ops.run.folder;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.steelworks.checkpoint.huggingface.InitialModelOrigin;
import org.steelworks.core.home.Relocation;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.RunInputCopies;

/**
 * Updates the paths that a job reads from the files in its folder, after its cluster has moved. No digest covers these
 * paths. The ledger, events, logs and results describe the past, and stay as they are. So do checkpoints, whose path of a
 * base model is only a hint. Blocks on disk I/O.
 */
public final class StoredPaths {
    private static final List<String> FILES = List.of(
            RunFolder.RECIPE,
            RunDataFile.FILE,
            InitialModelOrigin.FILE,
            "examples/rows.json",
            "evaluation.yaml",
            "verification.yaml");

    private StoredPaths() {}

    /** Replaces each file atomically, so a file that a fork shares as a hard link stays. Creates no folder. */
    public static synchronized void relocate(Path dir, Relocation relocation) throws IOException {
        for (String name : FILES) {
            relocate(dir, dir.resolve(name), relocation);
        }
        for (Path teacher : RunInputCopies.teacherFolders(dir).values()) {
            relocate(dir, teacher.resolve(InitialModelOrigin.FILE), relocation);
        }
    }

    private static void relocate(Path dir, Path file, Relocation relocation) throws IOException {
        // A link in the folder may lead to the files of another user.
        if (!Files.isRegularFile(file)
                || !file.toRealPath().equals(dir.toRealPath().resolve(dir.relativize(file)))) {
            return;
        }
        String before = Files.readString(file);
        String after = relocation.text(before);
        if (!after.equals(before)) {
            Path temporary = file.resolveSibling(file.getFileName() + ".moved.tmp");
            Files.deleteIfExists(temporary);
            Files.writeString(temporary, after, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
            Files.setPosixFilePermissions(temporary, Files.getPosixFilePermissions(file));
            // An evaluation compares this time with that of its results.
            Files.setLastModifiedTime(temporary, Files.getLastModifiedTime(file));
            Disk.publish(temporary, file);
        }
    }
}
