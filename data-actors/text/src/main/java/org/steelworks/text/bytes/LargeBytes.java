package org.steelworks.text.bytes;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A little-endian byte buffer with 64-bit offsets, backed by a read-only mapped file or the heap. Reads are thread-safe
 * once all writes are complete. An invalid offset causes an {@link IndexOutOfBoundsException}.
 */
public final class LargeBytes {
    /** A ByteBuffer holds less than 2 GiB, so the data is split into segments. */
    private static final int SEGMENT_BITS = 30;

    private final ByteBuffer[] segments;
    private final int segmentBits;
    private final long size;

    private LargeBytes(ByteBuffer[] segments, int segmentBits, long size) {
        this.segments = segments;
        this.segmentBits = segmentBits;
        this.size = size;
    }

    /** Maps a file, which must not change afterwards. */
    public static LargeBytes map(Path file) throws IOException {
        return map(file, SEGMENT_BITS);
    }

    /** @param segmentBits the base-2 logarithm of the segment size, at least 3 */
    public static LargeBytes map(Path file, int segmentBits) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            return map(channel, 0, channel.size(), segmentBits);
        }
    }

    /**
     * Maps a region of a file. Offsets are relative to the region.
     *
     * @param from the file offset, which need not be aligned
     * @param size the length, which must not extend past the end of the file
     */
    public static LargeBytes map(Path file, long from, long size) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            return map(channel, from, size, SEGMENT_BITS);
        }
    }

    private static LargeBytes map(FileChannel channel, long from, long size, int segmentBits) throws IOException {
        ByteBuffer[] segments = new ByteBuffer[segmentCount(size, segmentBits)];
        for (int i = 0; i < segments.length; i++) {
            long start = (long) i << segmentBits;
            segments[i] = channel.map(
                            FileChannel.MapMode.READ_ONLY, from + start, Math.min(1L << segmentBits, size - start))
                    .order(ByteOrder.LITTLE_ENDIAN);
        }
        return new LargeBytes(segments, segmentBits, size);
    }

    /** Allocates a zeroed buffer on the heap. */
    public static LargeBytes allocate(long size) {
        return allocate(size, SEGMENT_BITS);
    }

    /** @param segmentBits the base-2 logarithm of the segment size, at least 3 */
    public static LargeBytes allocate(long size, int segmentBits) {
        ByteBuffer[] segments = new ByteBuffer[segmentCount(size, segmentBits)];
        for (int i = 0; i < segments.length; i++) {
            long start = (long) i << segmentBits;
            segments[i] = ByteBuffer.allocate((int) Math.min(1L << segmentBits, size - start))
                    .order(ByteOrder.LITTLE_ENDIAN);
        }
        return new LargeBytes(segments, segmentBits, size);
    }

    private static int segmentCount(long size, int segmentBits) {
        return Math.toIntExact((size + (1L << segmentBits) - 1) >>> segmentBits);
    }

    /** The size in bytes. */
    public long size() {
        return size;
    }

    public byte getByte(long offset) {
        return segments[(int) (offset >>> segmentBits)].get((int) (offset & (1L << segmentBits) - 1));
    }

    /** @param offset a multiple of 4 */
    public int getInt(long offset) {
        return segments[(int) (offset >>> segmentBits)].getInt((int) (offset & (1L << segmentBits) - 1));
    }

    /** @param offset a multiple of 4 */
    public float getFloat(long offset) {
        return Float.intBitsToFloat(getInt(offset));
    }

    /** Reads a long at any offset, aligned or not. */
    public long getLong(long offset) {
        ByteBuffer segment = segments[(int) (offset >>> segmentBits)];
        int segmentOffset = (int) (offset & (1L << segmentBits) - 1);
        return segmentOffset <= segment.limit() - Long.BYTES ? segment.getLong(segmentOffset) : acrossSegments(offset);
    }

    private long acrossSegments(long offset) {
        long value = 0;
        for (int i = Long.BYTES - 1; i >= 0; i--) {
            value = value << 8 | (getByte(offset + i) & 0xFF);
        }
        return value;
    }

    /**
     * Adds {@code sums.length} stored floats to {@code sums}, elementwise.
     *
     * @param offset the offset of the first float, a multiple of 4
     */
    public void addFloats(long offset, float[] sums) {
        ByteBuffer segment = segments[(int) (offset >>> segmentBits)];
        int segmentOffset = (int) (offset & (1L << segmentBits) - 1);
        if ((long) sums.length * Float.BYTES <= segment.limit() - segmentOffset) {
            for (int i = 0; i < sums.length; i++) {
                sums[i] += segment.getFloat(segmentOffset + i * Float.BYTES);
            }
        } else {
            for (int i = 0; i < sums.length; i++) {
                sums[i] += getFloat(offset + (long) i * Float.BYTES);
            }
        }
    }

    /** @param offset a multiple of 4 */
    public void putInt(long offset, int value) {
        segments[(int) (offset >>> segmentBits)].putInt((int) (offset & (1L << segmentBits) - 1), value);
    }

    /** @param offset a multiple of 4 */
    public void putFloat(long offset, float value) {
        putInt(offset, Float.floatToRawIntBits(value));
    }

    /** @param offset a multiple of 4 */
    public void putLong(long offset, long value) {
        putInt(offset, (int) value);
        putInt(offset + Integer.BYTES, (int) (value >>> 32));
    }
}
