package org.steelworks.ops.node.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A marker file in the node's folder that keeps a drained node drained across restarts. */
final class DrainMark {
    static final String FILE = "drained";

    private final Path file;

    DrainMark(Path dir) {
        this.file = dir.resolve(FILE);
    }

    boolean isSet() {
        return Files.exists(file);
    }

    void set(boolean drained) throws IOException {
        if (drained) {
            Files.createDirectories(file.getParent());
            Files.writeString(file, "");
        } else {
            Files.deleteIfExists(file);
        }
    }
}
