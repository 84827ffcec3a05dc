package org.steelworks.gpu.reduce;

import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.agrona.BufferUtil;
import org.agrona.UnsafeApi;

/**
 * A block of bf16 values that fits in the L1 cache. Not thread-safe.
 *
 * <p>The values are held in pairs as 32-bit words. Each operation is split into loops over arrays of one element type,
 * which the JIT vectorizes. A memory copy between an int array and a float array replaces {@link Float#intBitsToFloat}.
 */
final class Bfloat16Block {
    /** Squares are added block by block, so the bits of the gradient norm depend on this size. */
    static final int BYTES = 4096;

    private static final int PAIRS = BYTES / Integer.BYTES;
    private static final int HIGH_HALF_MASK = 0xffff0000;
    private static final long INT_ARRAY_OFFSET = UnsafeApi.arrayBaseOffset(int[].class);
    private static final long FLOAT_ARRAY_OFFSET = UnsafeApi.arrayBaseOffset(float[].class);

    /** The fp32 bits of the elements with an even index. */
    private final int[] even = new int[PAIRS];

    private final int[] odd = new int[PAIRS];
    private final float[] evenValues = new float[PAIRS];
    private final float[] oddValues = new float[PAIRS];
    private final float[] addend = new float[PAIRS];

    /** Reads the block that starts {@code from} bytes after the position. A short block is padded with zeros. */
    void load(ByteBuffer range, int from) {
        read(range, from);
        asFloats(even, evenValues);
        asFloats(odd, oddValues);
    }

    /** Adds a block of {@code range} and rounds to bf16. */
    void add(ByteBuffer range, int from) {
        read(range, from);
        addHalf(evenValues, even);
        addHalf(oddValues, odd);
    }

    /** Divides each value and rounds to bf16. */
    void divide(float divisor) {
        divideHalf(evenValues, even, divisor);
        divideHalf(oddValues, odd, divisor);
    }

    /** Writes the result of the last operation. */
    void store(ByteBuffer range, int from) {
        pack(even, odd);
        try {
            UnsafeApi.copyMemory(odd, INT_ARRAY_OFFSET, null, address(range, from), length(range, from));
        } finally {
            Reference.reachabilityFence(range);
        }
    }

    /** The sum of the squares in fp64, in which each square is exact. */
    double sumOfSquares() {
        double s0 = 0;
        double s1 = 0;
        double s2 = 0;
        double s3 = 0;
        for (int i = 0; i < PAIRS; i += 2) {
            s0 += square(evenValues[i]);
            s1 += square(oddValues[i]);
            s2 += square(evenValues[i + 1]);
            s3 += square(oddValues[i + 1]);
        }
        return s0 + s2 + (s1 + s3);
    }

    private static double square(double value) {
        return value * value;
    }

    private void read(ByteBuffer range, int from) {
        int length = length(range, from);
        if (length < BYTES) {
            Arrays.fill(odd, 0);
        }
        try {
            UnsafeApi.copyMemory(null, address(range, from), odd, INT_ARRAY_OFFSET, length);
        } finally {
            Reference.reachabilityFence(range);
        }
        unpack(even, odd);
    }

    private static void unpack(int[] even, int[] odd) {
        for (int i = 0; i < even.length; i++) {
            even[i] = odd[i] << 16;
        }
        for (int i = 0; i < odd.length; i++) {
            odd[i] &= HIGH_HALF_MASK;
        }
    }

    private static void pack(int[] even, int[] odd) {
        for (int i = 0; i < odd.length; i++) {
            odd[i] |= even[i] >>> 16;
        }
    }

    private void addHalf(float[] values, int[] bits) {
        asFloats(bits, addend);
        for (int i = 0; i < values.length; i++) {
            values[i] += addend[i];
        }
        round(values, bits);
    }

    private static void divideHalf(float[] values, int[] bits, float divisor) {
        for (int i = 0; i < values.length; i++) {
            values[i] /= divisor;
        }
        round(values, bits);
    }

    /**
     * Rounds to bf16 (nearest even) and stores the result in both arrays. A NaN from bf16 operands has zero low bits,
     * so it stays a NaN.
     */
    private static void round(float[] values, int[] bits) {
        UnsafeApi.copyMemory(values, FLOAT_ARRAY_OFFSET, bits, INT_ARRAY_OFFSET, BYTES);
        for (int i = 0; i < bits.length; i++) {
            int exact = bits[i];
            bits[i] = (exact + 0x7fff + ((exact >>> 16) & 1)) & HIGH_HALF_MASK;
        }
        asFloats(bits, values);
    }

    private static void asFloats(int[] bits, float[] values) {
        UnsafeApi.copyMemory(bits, INT_ARRAY_OFFSET, values, FLOAT_ARRAY_OFFSET, BYTES);
    }

    private static long address(ByteBuffer range, int from) {
        return BufferUtil.address(range) + range.position() + from;
    }

    private static int length(ByteBuffer range, int from) {
        return Math.min(BYTES, range.remaining() - from);
    }
}
