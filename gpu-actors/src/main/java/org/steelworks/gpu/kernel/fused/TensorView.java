package org.steelworks.gpu.kernel.fused;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.stream.LongStream;

/**
 * A kernel's view of a tensor: the {@code Tensor} of {@code device.cu}.
 *
 * @param outerStride in elements, like {@code innerStride}
 */
record TensorView(long address, long outerStride, long innerStride, long outer, int inner, int columns, boolean bf16) {
    /** The size of the C structure. */
    static final int BYTES = 48;

    private static final TensorView ABSENT = new TensorView(0, 0, 0, 0, 1, 0, false);
    /** A kernel's loops step beyond a row's end, and count columns in 32 bits. */
    private static final long MAX_COLUMNS = 1 << 30;

    /**
     * Describes a tensor of up to three dimensions. The last one has the columns, and the first of several is the outer.
     *
     * @throws IllegalArgumentException if a kernel cannot address the tensor
     */
    static TensorView of(long address, long[] sizes, long[] strides, boolean bf16) {
        if (LongStream.of(sizes).anyMatch(size -> size == 0)) {
            return ABSENT;
        }
        int last = sizes.length - 1;
        if (last < 0 || last > 2 || sizes[last] > MAX_COLUMNS || (sizes[last] > 1 && strides[last] != 1)) {
            throw new IllegalArgumentException("a tensor with the shape " + Arrays.toString(sizes) + " and the strides "
                    + Arrays.toString(strides) + " is not made of rows with adjacent columns");
        }
        long outer = last > 0 ? sizes[0] : 1;
        int inner = last > 1 ? Math.toIntExact(sizes[1]) : 1;
        return new TensorView(
                address, outer > 1 ? strides[0] : 0, inner > 1 ? strides[1] : 0, outer, inner, (int) sizes[last], bf16);
    }

    /** Whether every row consists of whole quads that start at a multiple of their size. */
    boolean isAligned() {
        return address % (4L * elementBytes()) == 0 && (outerStride | innerStride | columns) % 4 == 0;
    }

    /** The threads of a launch: a warp for each row, or else a thread for each quad. */
    long threads(boolean warpPerRow) {
        return outer * inner * (warpPerRow ? 32 : (columns + 3) / 4);
    }

    void write(ByteBuffer structure) {
        structure.putLong(address).putLong(outerStride * elementBytes()).putLong(innerStride * elementBytes());
        structure.putLong(outer).putInt(inner).putInt(columns).putInt(bf16 ? 1 : 0);
    }

    private int elementBytes() {
        return bf16 ? Short.BYTES : Float.BYTES;
    }
}
