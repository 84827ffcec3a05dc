package org.steelworks.ops.node.access;

import java.nio.file.Path;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Decides whether an API token may use a path. The closest ancestor in {@code allowed} or {@code denied} determines the
 * result. For example, an allowed root that contains the node's folder grants no access to that folder, but a job's
 * folder inside the node's folder is accessible to its owner.
 *
 * <p>Compares absolute, normalized paths and does not resolve links.
 *
 * @param allowed the allowed files and folders
 * @param denied the denied files and folders, which take precedence over the same path in {@code allowed}
 */
public record PathRule(Set<Path> allowed, Set<Path> denied) {
    /** The files of {@code steel cert} contain a cluster's keys, so they are denied in any folder. */
    private static final Pattern KEY_FILES = Pattern.compile(".*\\.(join|invite|p12)|authority\\.password|data\\.key");

    public PathRule {
        allowed = Set.copyOf(allowed);
        denied = Set.copyOf(denied);
    }

    public boolean allows(Path path) {
        if (KEY_FILES.matcher(String.valueOf(path.getFileName())).matches()) {
            return false;
        }
        for (Path ancestor = path; ancestor != null; ancestor = ancestor.getParent()) {
            if (denied.contains(ancestor)) {
                return false;
            }
            if (allowed.contains(ancestor)) {
                return true;
            }
        }
        return false;
    }
}
