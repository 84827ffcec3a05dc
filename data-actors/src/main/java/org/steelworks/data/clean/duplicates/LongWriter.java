package org.steelworks.data.clean.duplicates;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Writes a new file of big-endian longs. Not thread-safe. */
final class LongWriter implements Closeable {
    private static final int BUFFER_BYTES = 1 << 16;

    private final FileChannel channel;
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);

    LongWriter(Path file) throws IOException {
        channel = FileChannel.open(
                file, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE);
    }

    void write(long value) throws IOException {
        if (!buffer.hasRemaining()) {
            flush();
        }
        buffer.putLong(value);
    }

    /** Writes the first {@code count} values. */
    void write(long[] values, int count) throws IOException {
        for (int written = 0; written < count; ) {
            if (!buffer.hasRemaining()) {
                flush();
            }
            int chunkLength = Math.min(count - written, buffer.remaining() / Long.BYTES);
            buffer.asLongBuffer().put(values, written, chunkLength);
            buffer.position(buffer.position() + chunkLength * Long.BYTES);
            written += chunkLength;
        }
    }

    private void flush() throws IOException {
        buffer.flip();
        try {
            while (buffer.hasRemaining()) {
                channel.write(buffer);
            }
        } finally {
            buffer.clear();
        }
    }

    @Override
    public void close() throws IOException {
        try (channel) {
            flush();
        }
    }
}
