package org.steelworks.ops.admin.support;

import java.nio.file.Files;
import java.nio.file.Path;

/** Locates the journal, logs and jobs within a user-supplied node folder. */
public final class NodeFolder {
    private NodeFolder() {}

    /** The subfolder {@code state} for a node that was started with {@code --join}, else the folder itself. */
    public static Path state(Path node) {
        Path state = node.resolve("state");
        return Files.isRegularFile(node.resolve("node.conf")) && Files.isDirectory(state) ? state : node;
    }
}
