package org.steelworks.ops.run.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Tests whether a run folder has room for the small files and lines that begin a chapter. */
final class SpaceProbe {
    private static final String FILE = "space.tmp";
    private static final int BYTES = 256 << 10;

    private SpaceProbe() {}

    /** Writes and removes a file, because a quota does not show in the free space. */
    static void check(Path dir) throws IOException {
        Path file = dir.resolve(FILE);
        try {
            Files.write(file, new byte[BYTES]);
        } finally {
            Files.deleteIfExists(file);
        }
    }
}
