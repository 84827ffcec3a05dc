package org.steelworks.ops.node.access;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.steelworks.ops.node.access.AccessRefused.Kind;

/**
 * Checks read access to files against an API token's {@link PathRule}, resolving symbolic links. Use an instance for
 * one request on one thread. Blocks on disk I/O.
 */
public final class ReadAccess {
    private static final String HINT =
            "Use an upload or a result of this token's jobs, or ask an administrator to add the folder to "
                    + AccessSettings.READ_ROOTS;

    private final String tokenName;
    private final PathRule rule;
    /** Resolved folders whose contents have passed the check. */
    private final Set<Path> checked = new HashSet<>();

    ReadAccess(String tokenName, PathRule rule) {
        this.tokenName = tokenName;
        this.rule = rule;
    }

    /** Whether {@link #require} accepts an absolute path. A path that does not exist can be allowed. */
    public boolean allows(Path path) {
        return denialReason(path).isEmpty();
    }

    /**
     * Refuses a path unless the token may read it and, if it is a folder, everything in it.
     *
     * @param key the recipe key or request field that names it
     * @param path absolute
     */
    public void require(String key, Path path) {
        denialReason(path).ifPresent(reason -> {
            throw new AccessRefused(
                    Kind.FORBIDDEN, key + ": the token '" + tokenName + "' may not read " + reason, HINT);
        });
    }

    /** Returns the resolved path if both the path and its target are allowed. Does not check a folder's contents. */
    Optional<Path> target(Path path) {
        return rule.allows(path.normalize()) ? Links.resolve(path).filter(rule::allows) : Optional.empty();
    }

    private Optional<String> denialReason(Path path) {
        Optional<Path> target = target(path);
        if (target.isEmpty()) {
            return Optional.of(path.toString());
        }
        Set<Path> seen = new HashSet<>();
        Deque<Path> folders = new ArrayDeque<>(List.of(target.get()));
        while (!folders.isEmpty()) {
            Path folder = folders.pop();
            if (Files.isDirectory(folder) && !checked.contains(folder) && seen.add(folder)) {
                Optional<String> reason = findDeniedEntry(folder, folders);
                if (reason.isPresent()) {
                    return Optional.of(path + ", because " + reason.get());
                }
            }
        }
        checked.addAll(seen);
        return Optional.empty();
    }

    private Optional<String> findDeniedEntry(Path folder, Deque<Path> folders) {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(folder)) {
            for (Path entry : entries) {
                if (!rule.allows(entry)) {
                    return Optional.of("it contains private files of the cluster");
                }
                Optional<Path> target = Files.isSymbolicLink(entry) ? target(entry) : Optional.of(entry);
                if (target.isEmpty()) {
                    return Optional.of("the link " + entry + " leads out of the allowed folders");
                }
                target.filter(Files::isDirectory).ifPresent(folders::add);
            }
            return Optional.empty();
        } catch (NoSuchFileException removedByItsRun) {
            return Optional.empty();
        } catch (IOException | DirectoryIteratorException e) {
            return Optional.of("the node cannot list " + folder + " to check its links");
        }
    }
}
