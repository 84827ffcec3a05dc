package org.steelworks.ops.node.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.core.io.Disk;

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
            Disk.createFolders(file.getParent());
            Disk.replace(file, "");
        } else {
            Disk.deleteDurably(file);
        }
    }
}
