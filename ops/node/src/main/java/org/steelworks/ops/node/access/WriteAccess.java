package org.steelworks.ops.node.access;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.steelworks.ops.node.access.AccessRefused.Kind;

/**
 * Checks where a token's job may write. Blocks on disk I/O.
 *
 * @param rule allows the write roots and the folders of the token's jobs
 * @param ownJobFolders the folders of the token's jobs
 * @param otherJobFolders the folders of all other jobs
 */
record WriteAccess(String tokenName, PathRule rule, Set<Path> ownJobFolders, Set<Path> otherJobFolders) {
    private static final String ROOTS = AccessSettings.WRITE_ROOTS;

    /**
     * Requires a job's folder to be new, empty or already owned by the API token. A token may read its jobs' folders,
     * so it must not claim a folder with someone else's files.
     */
    void requireJobFolder(Path dir) {
        Path target = target(dir)
                .orElseThrow(() -> refused(
                        "dir",
                        dir,
                        "",
                        "Leave out --dir, or ask an administrator to add a folder above it to " + ROOTS));
        boolean overlapsOtherJob =
                otherJobFolders.stream().anyMatch(other -> other.startsWith(target) || target.startsWith(other));
        boolean isUnused = !rule.allowed().contains(target)
                && rule.denied().stream().noneMatch(deniedPath -> deniedPath.startsWith(target))
                && isEmpty(target);
        if (overlapsOtherJob || !(ownJobFolders.contains(target) || isUnused)) {
            throw refused(
                    "dir",
                    dir,
                    ", which is not a folder of its own",
                    "Choose a new folder inside one of " + ROOTS + ", or the folder of one of this token's jobs");
        }
    }

    /**
     * Requires an output path to be inside the job's folder.
     *
     * @param dir the job's folder, or null if the scheduler will choose it
     */
    void requireInside(String key, Path path, Path dir) {
        boolean inside = dir != null
                && path.startsWith(dir)
                && target(path)
                        .filter(target -> target(dir).filter(target::startsWith).isPresent())
                        .isPresent();
        if (!inside) {
            throw refused(
                    key,
                    path,
                    ", which is outside the job's folder",
                    "Leave out the key, or give a --dir that contains the path and is inside one of " + ROOTS);
        }
    }

    /**
     * Requires write access to a run's folder, because evaluations and verifications add files to the run that they
     * read.
     */
    void requireRun(String key, Path run) {
        if (target(run).isEmpty()) {
            throw refused(
                    key,
                    run,
                    ", and this kind of job adds files to the folder of the run that it reads",
                    "Name an exported model or a run of this token, or ask an administrator to add the run to "
                            + ROOTS);
        }
    }

    private Optional<Path> target(Path path) {
        return rule.allows(path) ? Links.resolve(path).filter(rule::allows) : Optional.empty();
    }

    private static boolean isEmpty(Path folder) {
        try (Stream<Path> entries = Files.list(folder)) {
            return entries.findAny().isEmpty();
        } catch (IOException e) {
            return Files.notExists(folder);
        }
    }

    private AccessRefused refused(String key, Path path, String reason, String hint) {
        return new AccessRefused(
                Kind.FORBIDDEN, key + ": the token '" + tokenName + "' may not write to " + path + reason, hint);
    }
}
