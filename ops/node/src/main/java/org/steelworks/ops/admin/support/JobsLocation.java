package org.steelworks.ops.admin.support;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.core.io.Disk;
import org.steelworks.core.witness.FactFolder;

/** A control node's note of where its folder of jobs is. A backup is given only the node's folder, without its settings. */
public final class JobsLocation {
    private static final Path DEFAULT = Path.of("jobs");

    private JobsLocation() {}

    private static Path file(Path nodeDir) {
        return nodeDir.resolve(FactFolder.NAME).resolve("jobs-dir");
    }

    /** The result is relative to the node's folder if it is inside it. */
    public static Path of(Path nodeDir) throws IOException {
        return Files.exists(file(nodeDir)) ? Path.of(Files.readString(file(nodeDir))) : DEFAULT;
    }

    /** The default folder needs no note. */
    public static void note(Path nodeDir, Path jobsDir) throws IOException {
        Path noted = jobsDir.startsWith(nodeDir) ? nodeDir.relativize(jobsDir) : jobsDir;
        if (noted.equals(DEFAULT)) {
            Files.deleteIfExists(file(nodeDir));
        } else if (!of(nodeDir).equals(noted)) {
            FactFolder.in(nodeDir).create();
            Disk.replace(file(nodeDir), noted.toString());
        }
    }
}
