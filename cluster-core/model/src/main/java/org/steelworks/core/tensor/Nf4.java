package org.steelworks.core.tensor;

import java.nio.FloatBuffer;

/**
 * The 4-bit NormalFloat format of QLoRA (Dettmers et al., 2023), without double quantization. A block of values has one
 * fp32 scale, which is its largest magnitude. Each value is one of 16 levels times that scale. The rounding is that of
 * bitsandbytes on a CPU.
 */
public final class Nf4 {
    /** The number of values in a block. The last block of a matrix may have fewer. */
    public static final int BLOCK = 64;

    private static final float[] LEVELS = {
        -1f,
        -0.6961928f,
        -0.52507305f,
        -0.3949175f,
        -0.28444138f,
        -0.18477343f,
        -0.091050036f,
        0f,
        0.0795803f,
        0.1609302f,
        0.2461123f,
        0.33791524f,
        0.44070983f,
        0.562617f,
        0.72295684f,
        1f
    };

    private static final float MIN_DIVISOR = 1e-38f;

    /** A cell of this width has at most one boundary between levels. */
    private static final int CELLS_PER_UNIT = 32;

    /** For each code, the largest normalized value that rounds to it. */
    private static final float[] UPPER_BOUNDS = new float[LEVELS.length];

    /** For each cell from -1 to 1, the code of a value slightly below it. */
    private static final byte[] CELL_CODES = new byte[2 * CELLS_PER_UNIT + 1];

    static {
        for (int code = 0; code < LEVELS.length - 1; code++) {
            UPPER_BOUNDS[code] = (LEVELS[code] + LEVELS[code + 1]) / 2;
        }
        UPPER_BOUNDS[LEVELS.length - 1] = Float.MAX_VALUE;
        for (int cell = 0; cell < CELL_CODES.length; cell++) {
            while ((cell - 0.01f) / CELLS_PER_UNIT - 1 > UPPER_BOUNDS[CELL_CODES[cell]]) {
                CELL_CODES[cell]++;
            }
        }
    }

    private Nf4() {}

    /** The level of a code from 0 to 15. */
    public static float level(int code) {
        return LEVELS[code];
    }

    /** Writes the codes of a block's first {@code count} values, and returns its scale. */
    public static float quantize(float[] values, int count, byte[] codes) {
        int largestBits = 0;
        for (int i = 0; i < count; i++) {
            largestBits = Math.max(largestBits, Float.floatToRawIntBits(values[i]) & Integer.MAX_VALUE);
        }
        float scale = Float.intBitsToFloat(largestBits);
        float divisor = Math.max(scale, MIN_DIVISOR);
        float reciprocal = 1 / divisor;
        for (int i = 0; i < count; i++) {
            // bitsandbytes divides only in an incomplete block.
            float normalized = count == BLOCK ? values[i] * reciprocal : values[i] / divisor;
            int code = CELL_CODES[(int) ((normalized + 1) * CELLS_PER_UNIT)];
            // The sign bit replaces a branch that the CPU could not predict.
            int above = Float.floatToRawIntBits(UPPER_BOUNDS[code] - normalized) >>> (Integer.SIZE - 1);
            codes[i] = (byte) (code + above);
        }
        return count == BLOCK ? scale : divisor;
    }

    /** Replaces values with their nearest ones in NF4. The buffer starts at a block, and ends with one or its matrix. */
    public static void round(FloatBuffer values) {
        float[] block = new float[BLOCK];
        byte[] codes = new byte[BLOCK];
        for (int from = 0; from < values.limit(); from += BLOCK) {
            int count = Math.min(BLOCK, values.limit() - from);
            values.get(from, block, 0, count);
            float scale = quantize(block, count, codes);
            for (int i = 0; i < count; i++) {
                block[i] = LEVELS[codes[i]] * scale;
            }
            values.put(from, block, 0, count);
        }
    }
}
