package org.steelworks.ops.node.access;

import java.nio.file.Path;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Decides whether a token may use a path. The nearest listed ancestor decides. For example, a root that contains the
 * node's folder grants no access to it, but a job's folder inside the node's folder is accessible to its owner.
 *
 * <p>Compares absolute, normalized paths and does not resolve links.
 *
 * @param open the allowed files and folders
 * @param closed the denied files and folders, which take precedence over the same path in {@code open}
 */
public record PathRule(Set<Path> open, Set<Path> closed) {
    /** The files of {@code steel cert} contain a cluster's keys, so they are denied in any folder. */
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
