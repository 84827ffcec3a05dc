package org.steelworks.data.clean.duplicates;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Reads and writes a file of buckets, which are small sets of document numbers. Each bucket starts with the bitwise
 * complement of its first document, followed by the other documents.
 */
final class Buckets {
    static final String FILE = "buckets";

    private Buckets() {}

    /** Receives each document of a bucket in order. A call with {@code document == first} starts a bucket. */
    interface Sink {
        void accept(long first, long document) throws IOException;
    }

    /** Appends a document to the bucket of {@code first}, as described in {@link Sink}. */
    static void write(LongWriter out, long first, long document) throws IOException {
        out.write(document == first ? ~first : document);
    }

    static void writePair(LongWriter out, long first, long other) throws IOException {
        write(out, first, first);
        write(out, first, other);
    }

    static void read(Path file, Sink sink) throws IOException {
        try (LongFile in = new LongFile(file)) {
            long first = 0;
            for (LongFile.Cursor values = in.all(); values.hasNext(); ) {
                long value = values.next();
                first = value < 0 ? ~value : first;
                sink.accept(first, value < 0 ? first : value);
            }
        }
    }
}
