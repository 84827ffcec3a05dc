package org.steelworks.checkpoint.gguf;

import java.nio.ByteBuffer;
import java.util.function.BiConsumer;

/** Quantizes blocks of 32 weights, whose f16 scale follows from their extremes. */
final class SmallBlocks {

    private static final int ELEMENTS = 32;

    private SmallBlocks() {}

    static void encode(ByteBuffer in, ByteBuffer out, BiConsumer<float[], ByteBuffer> encoder) {
        float[] block = new float[ELEMENTS];
        while (in.hasRemaining()) {
            for (int i = 0; i < ELEMENTS; i++) {
                block[i] = in.getFloat();
            }
            encoder.accept(block, out);
        }
    }

    /** Q8_0: the scale, and a signed byte for each weight. */
    static void putEightBits(float[] block, ByteBuffer out) {
        float peak = peak(block, 0, ELEMENTS);
        float scale = Math.abs(peak) / Byte.MAX_VALUE;
        float inverseScale = inverse(scale);
        out.putShort(Fp16.finite(scale, peak));
        for (float value : block) {
            // ggml rounds ties away from zero
            int magnitude = Math.round(Math.abs(value * inverseScale));
            out.put((byte) (value < 0 ? -magnitude : magnitude));
        }
    }

    /** Q5_0: the scale, and the levels. A weight is {@code scale * (level - 16)}. */
    static void putFiveBits(float[] block, ByteBuffer out) {
        float peak = peak(block, 0, ELEMENTS);
        float scale = peak / -16;
        out.putShort(Fp16.finite(scale, peak));
        putLevels(block, 0, inverse(scale), 16.5f, out);
    }

    /** Q5_1: the scale, the minimum, and the levels. A weight is {@code scale * level + minimum}. */
    static void putFiveBitsWithOffset(float[] block, ByteBuffer out) {
        float min = block[0];
        float max = block[0];
        for (float value : block) {
            // unlike Math.min, this keeps the sign of the first zero, as ggml does
            min = value < min ? value : min;
            max = Math.max(max, value);
        }
        float peak = peak(block, 0, ELEMENTS);
        float scale = (max - min) / 31;
        out.putShort(Fp16.finite(scale, peak)).putShort(Fp16.finite(min, peak));
        putLevels(block, min, inverse(scale), 0.5f, out);
    }

    /** Writes the fifth bits of all levels, and then bytes with the low bits of the levels i and i + 16. */
    private static void putLevels(float[] block, float offset, float inverseScale, float bias, ByteBuffer out) {
        int start = out.position();
        int fifthBits = 0;
        out.putInt(0);
        for (int i = 0; i < ELEMENTS / 2; i++) {
            int first = Math.min(31, (int) ((block[i] - offset) * inverseScale + bias));
            int second = Math.min(31, (int) ((block[i + 16] - offset) * inverseScale + bias));
            out.put((byte) ((first & 15) | (second << 4)));
            fifthBits |= (((first >> 4) & 1) << i) | (((second >> 4) & 1) << (i + 16));
        }
        out.putInt(start, fifthBits);
    }

    /** The first value of the largest magnitude in a range, or NaN if the range has one. */
    static float peak(float[] values, int first, int count) {
        // magnitudes are ordered like their bits, and NaN comes last
        int largest = 0;
        for (int i = first; i < first + count; i++) {
            largest = Math.max(largest, magnitudeBits(values[i]));
        }
        int at = first;
        while (magnitudeBits(values[at]) != largest) {
            at++;
        }
        return largest == 0 ? 0 : values[at];
    }

    private static int magnitudeBits(float value) {
        return Float.floatToRawIntBits(value) & Integer.MAX_VALUE;
    }

    private static float inverse(float scale) {
        return scale == 0 ? 0 : 1 / scale;
    }
}
