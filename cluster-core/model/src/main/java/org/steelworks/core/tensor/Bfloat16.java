package org.steelworks.core.tensor;

import java.nio.ByteBuffer;

/** Converts between fp32 and bfloat16, which is the upper half of an fp32. */
public final class Bfloat16 {
    private Bfloat16() {}

    /** Converts to bfloat16 bits, rounding to nearest with ties to even as libtorch does. A NaN stays a NaN. */
    public static short of(float value) {
        int bits = Float.floatToRawIntBits(value);
        if (Float.isNaN(value)) {
            return (short) ((bits >>> 16) | 0x40);
        }
        int lowestKept = (bits >>> 16) & 1;
        return (short) ((bits + 0x7fff + lowestKept) >>> 16);
    }

    /** Converts bfloat16 bits to a float exactly. */
    public static float value(short bits) {
        return Float.intBitsToFloat(bits << 16);
    }

    /**
     * Converts the remaining fp32 elements of {@code in} to bfloat16 in {@code out}, which must have enough space. Both
     * buffers are little-endian, and neither position changes.
     */
    public static void narrow(ByteBuffer in, ByteBuffer out) {
        int elements = in.remaining() / Float.BYTES;
        for (int i = 0; i < elements; i++) {
            float value = in.getFloat(in.position() + i * Float.BYTES);
            out.putShort(out.position() + i * Short.BYTES, of(value));
        }
    }
}
