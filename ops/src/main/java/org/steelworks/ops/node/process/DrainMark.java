package org.steelworks.ops.node.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A file in the node's folder while the node is drained, so that its next life is drained too. */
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
