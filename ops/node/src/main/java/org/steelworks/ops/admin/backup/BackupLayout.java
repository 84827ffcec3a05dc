package org.steelworks.ops.admin.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.core.home.HomePaths;
import org.steelworks.ops.admin.support.JobsLocation;
import org.steelworks.ops.admin.support.NodeFolder;

/**
 * Maps the paths of a node to the names of their entries in a backup. A name is a relative path. It passes through the
 * operator's links as if they were folders.
 *
 * @param node the real path of the node's folder
 * @param state the name of the folder with the journal. It is empty unless the node was started with {@code --join}
 * @param jobsDir the path of the folder of jobs
 * @param jobs its name
 */
record BackupLayout(Path node, Path state, Path jobsDir, Path jobs) {
    /** The name of a folder of jobs that is outside the node's folder. */
    static final Path OUTSIDE = Path.of("steel-backup-of-jobs.d");

    /** @param files a folder with the node's files: the node's own, or a restored one */
    static BackupLayout of(Path node, Path files) throws IOException {
        Path state = files.relativize(NodeFolder.state(files));
        Path jobsDir = node.resolve(state).resolve(JobsLocation.of(files.resolve(state)));
        Path inside = jobsDir.startsWith(node) ? jobsDir : HomePaths.real(jobsDir);
        return new BackupLayout(node, state, jobsDir, inside.startsWith(node) ? node.relativize(inside) : OUTSIDE);
    }

    HomePaths home() {
        return HomePaths.of(node.resolve(state), jobsDir);
    }

    boolean hasJobsOutside() {
        return jobs.equals(OUTSIDE);
    }

    /** Returns empty for a path outside the node's folder and the folder of jobs. The path need not exist. */
    Optional<Path> nameOf(Path path) {
        return nameThrough(path).or(() -> nameThrough(HomePaths.real(path)));
    }

    private Optional<Path> nameThrough(Path path) {
        Path realJobs = HomePaths.real(jobsDir);
        for (Path parent = path.getParent(); parent != null; parent = parent.getParent()) {
            Path real = HomePaths.real(parent);
            if (real.equals(realJobs)) {
                return Optional.of(jobs.resolve(parent.relativize(path)));
            } else if (real.equals(node)) {
                return Optional.of(parent.relativize(path));
            }
        }
        return Optional.empty();
    }

    /** Returns the path by which the operator knows an entry. */
    Path pathOf(Path name) {
        return name.startsWith(OUTSIDE) ? jobsDir.resolve(OUTSIDE.relativize(name)) : node.resolve(name);
    }
}
