package org.steelworks.data.read.unit;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;

/** The disk writes of a preprocessing job. Tests implement it to inject failures. */
public interface UnitStore {
    /** Creates or truncates a file. It is not durable until {@link #publish} is called. */
    OutputStream create(Path file) throws IOException;

    /** Makes the closed file {@code tempFile} durable, and atomically renames it to {@code target}. */
    void publish(Path tempFile, Path target) throws IOException;

    /** Durably appends a line to a file, creating the file if necessary. */
    void append(Path file, String line) throws IOException;
}
