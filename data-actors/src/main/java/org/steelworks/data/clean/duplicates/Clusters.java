package org.steelworks.data.clean.duplicates;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Sets of numbers that grow together. Each is known by its smallest member. Its file is removed by {@link #close}. Not thread-safe. */
final class Clusters implements Closeable {
    /** What a number points to, plus one; 0 is itself. */
    private final MappedLongs parents;

    private final Path file;

    Clusters(Path file, long size) throws IOException {
        this.file = file;
        parents = new MappedLongs(file, size);
    }

    /** The first member of the number's set. */
    long first(long number) {
        long at = number;
        for (long parent = parents.get(at); parent != 0; parent = parents.get(at)) {
            long above = parents.get(parent - 1);
            if (above != 0) {
                // halving the paths keeps them short
                parents.put(at, above);
            }
            at = parent - 1;
        }
        return at;
    }

    void join(long one, long other) {
        long a = first(one);
        long b = first(other);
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
