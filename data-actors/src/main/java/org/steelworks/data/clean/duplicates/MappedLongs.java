package org.steelworks.data.clean.duplicates;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.agrona.IoUtil;

/**
 * A memory-mapped array of longs, initially zero, which the kernel can page out. Only one thread may write at a time.
 */
final class MappedLongs implements Closeable {
    private static final int SEGMENT_BITS = 26;
    private static final long SEGMENT = 1L << SEGMENT_BITS;
    private static final int FILL_BYTES = 1 << 20;

    private final MappedByteBuffer[] segments;

    /** Creates the file. */
    MappedLongs(Path file, long size) throws IOException {
        try (FileChannel channel = FileChannel.open(
                file, StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            preallocate(channel, size * Long.BYTES);
            segments = map(channel, FileChannel.MapMode.READ_WRITE);
        }
    }

    /** Opens an existing file for reading. */
    MappedLongs(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file)) {
            segments = map(channel, FileChannel.MapMode.READ_ONLY);
        }
    }

    private static MappedByteBuffer[] map(FileChannel channel, FileChannel.MapMode mode) throws IOException {
        long size = channel.size() / Long.BYTES;
        MappedByteBuffer[] segments = new MappedByteBuffer[(int) ((size + SEGMENT - 1) >> SEGMENT_BITS)];
        for (int i = 0; i < segments.length; i++) {
            long first = (long) i << SEGMENT_BITS;
            segments[i] = channel.map(mode, first * Long.BYTES, Math.min(SEGMENT, size - first) * Long.BYTES);
            segments[i].order(ByteOrder.LITTLE_ENDIAN);
        }
        return segments;
    }

    /** Allocates the file up front. With a sparse file, a full disk would crash the process on a mapped write. */
    private static void preallocate(FileChannel channel, long bytes) throws IOException {
        ByteBuffer zeros = ByteBuffer.allocate(FILL_BYTES);
        for (long written = 0; written < bytes; ) {
            zeros.clear().limit((int) Math.min(FILL_BYTES, bytes - written));
            written += channel.write(zeros);
        }
    }

    long get(long index) {
        return segments[(int) (index >> SEGMENT_BITS)].getLong((int) (index & SEGMENT - 1) * Long.BYTES);
    }

    void put(long index, long value) {
        segments[(int) (index >> SEGMENT_BITS)].putLong((int) (index & SEGMENT - 1) * Long.BYTES, value);
    }

    void force() {
        for (MappedByteBuffer segment : segments) {
            segment.force();
        }
    }

    @Override
    public void close() {
        for (MappedByteBuffer segment : segments) {
            IoUtil.unmap(segment);
        }
    }
}
