package org.steelworks.ops.cli.data;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;

/** Reads the lines of a stream as bytes, without the trailing line feed. Not thread-safe. */
final class ByteLines {
    private final InputStream in;
    private final int maxLineBytes;
    private final byte[] buffer = new byte[1 << 16];
    private int position;
    private int limit;
    private long lineNumber;

    /** @param maxLineBytes the maximum line length in bytes */
    ByteLines(InputStream in, int maxLineBytes) {
        this.in = in;
        this.maxLineBytes = maxLineBytes;
    }

    /** Returns the 1-based number of the line that {@link #next} last returned. */
    long lineNumber() {
        return lineNumber;
    }

    /** Returns the next line, or null at the end of the stream. */
    byte[] next() throws IOException {
        if (position == limit && !fill()) {
            return null;
        }
        lineNumber++;
        ByteArrayOutputStream line = new ByteArrayOutputStream(512);
        do {
            int end = position;
            while (end < limit && buffer[end] != '\n') {
                end++;
            }
            if (line.size() + (end - position) > maxLineBytes) {
                throw new IOException("standard input, line " + lineNumber + ": is longer than " + maxLineBytes
                        + " bytes; is it JSON lines?");
            }
            line.write(buffer, position, end - position);
            position = end;
            if (position < limit) {
                position++;
                break;
            }
        } while (fill());
        return line.toByteArray();
    }

    private boolean fill() throws IOException {
        position = 0;
        limit = Math.max(0, in.read(buffer));
        return limit > 0;
    }
}
