package org.steelworks.core.tensor;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Allocates buffers for libtorch: direct, little-endian and 64-byte aligned. {@link BufferSource} gives the same
 * guarantees. The results of vectorised kernels can depend on alignment, and the JDK aligns direct buffers to only 8 or
 * 16 bytes.
 */
public final class AlignedBuffers {
    /** The alignment in bytes. */
    public static final int ALIGNMENT = 64;

    private AlignedBuffers() {}

    /**
     * A zeroed direct buffer.
     *
     * @param bytes capacity, at most 2 GiB minus the alignment
     */
    public static ByteBuffer allocate(long bytes) {
        if (bytes < 0 || bytes > Integer.MAX_VALUE - ALIGNMENT) {
            throw new IllegalArgumentException("a buffer holds at most " + (Integer.MAX_VALUE - ALIGNMENT) + " bytes, "
                    + bytes + " were asked for: split the vector");
        }
        return alignedPart(ByteBuffer.allocateDirect((int) bytes + ALIGNMENT - 1));
    }

    /** Returns the aligned part of a direct buffer that has {@link #ALIGNMENT} - 1 spare bytes. */
    public static ByteBuffer alignedPart(ByteBuffer raw) {
        int misalignment = raw.alignmentOffset(0, ALIGNMENT);
        int first = misalignment == 0 ? 0 : ALIGNMENT - misalignment;
        return raw.slice(first, raw.capacity() - ALIGNMENT + 1).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** A zeroed direct buffer of {@code count} elements. */
    public static ByteBuffer allocate(DType dtype, long count) {
        return allocate(Math.multiplyExact(count, (long) dtype.bytes()));
    }
}
