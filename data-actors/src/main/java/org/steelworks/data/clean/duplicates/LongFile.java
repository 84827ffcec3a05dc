package org.steelworks.data.clean.duplicates;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/** Reads a file of big-endian longs. Positions and lengths count longs. Not thread-safe. */
final class LongFile implements Closeable {
    private static final int BUFFER_LONGS = 1 << 13;

    private final Path file;
    private final FileChannel channel;
    private ByteBuffer bytes = ByteBuffer.allocate(0);

    LongFile(Path file) throws IOException {
        this.file = file;
        this.channel = FileChannel.open(file);
    }

    /** Reads {@code count} longs at {@code position} into the start of {@code destination}. */
    void read(long position, long[] destination, int count) throws IOException {
        if (bytes.capacity() < count * Long.BYTES) {
            bytes = ByteBuffer.allocate(count * Long.BYTES);
        }
        bytes.clear().limit(count * Long.BYTES);
        while (bytes.hasRemaining()) {
            if (channel.read(bytes, position * Long.BYTES + bytes.position()) < 0) {
                throw truncated();
            }
        }
        bytes.flip().asLongBuffer().get(destination, 0, count);
    }

    private EOFException truncated() {
        return new EOFException(file + " is too short; remove the output folder to clean again");
    }

    Cursor all() throws IOException {
        return range(0, channel.size() / Long.BYTES, BUFFER_LONGS);
    }

    Cursor range(long start, long length, int bufferLongs) {
        return new Cursor(start, length, bufferLongs);
    }

    /** Reads a range in order. Any number of cursors share the one open file. */
    final class Cursor {
        private final long[] buffer;
        private final long end;
        private long position;
        private int bufferIndex;
        private int limit;

        private Cursor(long start, long length, int bufferLongs) {
            buffer = new long[(int) Math.min(length, bufferLongs)];
            position = start;
            end = start + length;
        }

        boolean hasNext() {
            return bufferIndex < limit || position < end;
        }

        long next() throws IOException {
            if (bufferIndex == limit) {
                if (position == end) {
                    throw truncated();
                }
                limit = (int) Math.min(buffer.length, end - position);
                read(position, buffer, limit);
                position += limit;
                bufferIndex = 0;
            }
            return buffer[bufferIndex++];
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
