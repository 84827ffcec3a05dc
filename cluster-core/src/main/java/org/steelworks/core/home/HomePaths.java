package org.steelworks.core.home;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The place of a cluster at one time: the base of the paths that it stores. Journals and witnesses store this record, so
 * fields may only be added.
 *
 * @param node the control node's folder, or null if several control nodes share the jobs
 * @param realNode the same without links
 * @param jobs the folder of jobs
 * @param realJobs the same without links
 */
public record HomePaths(@Nullable String node, @Nullable String realNode, String jobs, String realJobs) {
    /** {@code steel up} and {@code steel node --join} give these names to a subfolder of their {@code --dir}. */
    private static final Set<String> SUBFOLDERS = Set.of("node", "state");

    public HomePaths {
        Objects.requireNonNull(jobs);
        Objects.requireNonNull(realJobs);
    }

    /** Resolves the links of two absolute paths, which need not exist. */
    public static HomePaths of(Path node, Path jobs) {
        return new HomePaths(
                node.normalize().toString(),
                real(node).toString(),
                jobs.normalize().toString(),
                real(jobs).toString());
    }

    static HomePaths ofJobs(Path jobs) {
        return new HomePaths(null, null, jobs.toString(), jobs.toString());
    }

    /** Returns the folder that an operator moves or copies, given a node's folder. */
    static Path clusterFolder(Path node) {
        Path parent = node.getParent();
        return parent != null && SUBFOLDERS.contains(String.valueOf(node.getFileName())) ? parent : node;
    }

    /** Resolves the links in as much of a path as exists. */
    public static Path real(Path path) {
        try {
            return path.toRealPath();
        } catch (IOException e) {
            Path parent = path.getParent();
            return parent == null ? path : real(parent).resolve(path.getFileName());
        }
    }
}
