package org.steelworks.core.jobfiles;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.steelworks.core.io.Disk;

/** Finds the paths that would break if a folder were deleted. Blocks on disk I/O. */
final class FolderReaders {
    /** Linux follows at most this many links in a path. */
    private static final int MAX_LINKS = 40;
    /** A folder of data includes the shards of its direct subfolders. */
    private static final int DATA_DEPTH = 2;

    private final Path folder;
    /** The jobs of a sweep name the same data. */
    private final Set<Path> searched = new HashSet<>();

    /** @param folder a path without links */
    FolderReaders(Path folder) {
        this.folder = folder;
    }

    /** Whether an absolute path ends in the folder, or needs a link or subfolder there. The path need not exist. */
    boolean passesThrough(Path path) throws IOException {
        Deque<Path> names = new ArrayDeque<>();
        path.forEach(names::add);
        Path reached = path.getRoot();
        int links = 0;
        while (!names.isEmpty() && links <= MAX_LINKS) {
            Path next = reached.resolve(names.remove()).normalize();
            if (next.startsWith(folder)) {
                return true;
            }
            if (Files.isSymbolicLink(next)) {
                Path target = reached.resolve(Files.readSymbolicLink(next));
                for (int i = target.getNameCount() - 1; i >= 0; i--) {
                    names.push(target.getName(i));
                }
                next = target.getRoot();
                links++;
            }
            reached = next;
        }
        return false;
    }

    /** Whether one of these files or folders of data passes through the folder, or has a shard or link that does. */
    boolean anyReadsData(List<Path> data) throws IOException {
        for (Path path : data) {
            if (!searched.contains(path) && (passesThrough(path) || hasReader(path, DATA_DEPTH))) {
                return true;
            }
            searched.add(path);
        }
        return false;
    }

    private boolean hasReader(Path parent, int depth) throws IOException {
        if (depth == 0 || !Files.isDirectory(parent) || !Files.isReadable(parent)) {
            return false;
        }
        for (Path entry : Disk.list(parent)) {
            boolean isData =
                    Files.isRegularFile(entry) && (entry.toString().endsWith(".bin") || Files.isSymbolicLink(entry));
            if (isData ? passesThrough(entry) : hasReader(entry, depth - 1)) {
                return true;
            }
        }
        return false;
    }
}
