package org.steelworks.ops.admin.support;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.core.io.Disk;
import org.steelworks.core.witness.FactFolder;

/** A control node's note of where its folder of jobs is. A backup is given only the node's folder, without its settings. */
public final class JobsLocation {
    private JobsLocation() {}

    private static Path file(Path nodeDir) {
        return nodeDir.resolve(FactFolder.NAME).resolve("jobs-dir");
    }

    public static Optional<Path> of(Path nodeDir) throws IOException {
        return Files.exists(file(nodeDir)) ? Optional.of(Path.of(Files.readString(file(nodeDir)))) : Optional.empty();
    }

    /** A folder inside the node's needs no note. */
    public static void note(Path nodeDir, Path jobsDir) throws IOException {
        if (jobsDir.startsWith(nodeDir)) {
            Files.deleteIfExists(file(nodeDir));
        } else if (!of(nodeDir).equals(Optional.of(jobsDir))) {
            FactFolder.in(nodeDir).create();
            Disk.replace(file(nodeDir), jobsDir.toString());
        }
    }
}
