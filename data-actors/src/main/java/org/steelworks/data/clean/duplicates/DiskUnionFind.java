package org.steelworks.data.clean.duplicates;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A file-backed union-find structure. Each set is represented by its smallest member. {@link #close} deletes the file.
 * Not thread-safe.
 */
final class DiskUnionFind implements Closeable {
    /** Each member's parent plus one, or 0 for a root. */
    private final MappedLongs parents;

    private final Path file;

    DiskUnionFind(Path file, long size) throws IOException {
        this.file = file;
        parents = new MappedLongs(file, size);
    }

    /** Returns the smallest member of the set that contains {@code number}. */
    long find(long number) {
        long current = number;
        for (long parent = parents.get(current); parent != 0; parent = parents.get(current)) {
            long grandparent = parents.get(parent - 1);
            if (grandparent != 0) {
                // Pointing to the grandparent keeps paths short.
                parents.put(current, grandparent);
            }
            current = parent - 1;
        }
        return current;
    }

    void union(long left, long right) {
        long a = find(left);
        long b = find(right);
        if (a != b) {
            parents.put(Math.max(a, b), Math.min(a, b) + 1);
        }
    }

    @Override
    public void close() throws IOException {
        parents.close();
        Files.delete(file);
    }
}
