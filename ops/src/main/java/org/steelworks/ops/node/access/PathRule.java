package org.steelworks.ops.node.access;

import java.nio.file.Path;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Whether a path is inside the folders that a token may use. The nearest folder above the path decides, so a root that contains the
 * node's folder does not open it, and a job's folder inside the node's folder is open to its owner. It compares absolute,
 * normalized paths and does not resolve links.
 *
 * @param open files and folders that may be used
 * @param closed folders that may not, even if they are also in {@code open}
 */
public record PathRule(Set<Path> open, Set<Path> closed) {
    /** What {@code steel cert} writes holds the keys of a cluster, wherever it is stored. */
    private static final Pattern KEYS = Pattern.compile(".*\\.(join|invite|p12)|authority\\.password|data\\.key");

    public PathRule {
        open = Set.copyOf(open);
        closed = Set.copyOf(closed);
    }

    public boolean allows(Path path) {
        if (KEYS.matcher(String.valueOf(path.getFileName())).matches()) {
            return false;
        }
        for (Path above = path; above != null; above = above.getParent()) {
            if (closed.contains(above)) {
                return false;
            }
            if (open.contains(above)) {
                return true;
            }
        }
        return false;
    }
}
