package org.steelworks.data.read;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;

/** Reads a stream byte by byte, with one byte of lookahead. Not thread-safe. */
final class ByteCursor implements Closeable {
    static final int END = -1;

    private final InputStream in;
    private final byte[] buffer = new byte[1 << 16];
    private int position;
    private int limit;

    ByteCursor(InputStream in) {
        this.in = in;
    }

    /** Returns the next byte without consuming it, or {@link #END} at the end of the stream. */
    int peek() throws IOException {
        if (position >= limit) {
            position = 0;
            limit = 0;
            limit = Math.max(0, in.read(buffer));
        }
        return position < limit ? buffer[position] & 0xFF : END;
    }

    /** The next byte; {@link #END} at the end. */
    int read() throws IOException {
        int next = peek();
        position++;
        return next;
    }

    /** Consumes one byte and peeks at the following byte. */
    int advanceAndPeek() throws IOException {
        position++;
        return peek();
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
