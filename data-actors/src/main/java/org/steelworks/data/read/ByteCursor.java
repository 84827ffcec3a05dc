package org.steelworks.data.read;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;

/** The bytes of a stream one at a time, with a look at the next. Not thread-safe. */
final class ByteCursor implements Closeable {
    static final int END = -1;

    private final InputStream in;
    private final byte[] buffer = new byte[1 << 16];
    private int position;
    private int limit;

    ByteCursor(InputStream in) {
        this.in = in;
    }

    /** The next byte, which stays the next one; {@link #END} at the end. */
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

    /** Passes over the next byte and looks at the one behind it. */
    int peekBehind() throws IOException {
        position++;
        return peek();
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
