package org.steelworks.gpu.vector;

/**
 * The storage format of a panel, which is a tile of a weight matrix with 64 output features. For each input feature,
 * the weight of output {@code 16 * quarter + lane} is in word {@code lane} of a group of 16 32-bit words. A SIMD load
 * of up to 16 lanes therefore reads consecutive outputs.
 */
public enum WeightFormat {
    FP32(64),
    /** Two bf16 weights per 32-bit word. */
    BF16(32),
    /**
     * Four int8 weights per 32-bit word, with one scale per output feature. A weight is decoded by shifting its byte to
     * the top of the word, without masking. The lower bytes then act as a fractional part, which quantization
     * compensates for when rounding.
     */
    INT8(16);

    /** The integer value of one quantization step in a word's top byte. */
    static final float INT8_STEP = 0x1p24f;

    /** The number of 32-bit words per input in a panel. */
    final int wordsPerInput;

    WeightFormat(int wordsPerInput) {
        this.wordsPerInput = wordsPerInput;
    }

    /** Bytes of one weight. */
    public int bytes() {
        return wordsPerInput * Integer.BYTES / Kernels.PANEL;
    }

    /** @param word the index of the word for the input and lane */
    float weight(int[] panel, int word, int quarter) {
        if (this == FP32) {
            return Float.intBitsToFloat(panel[word + 16 * quarter]);
        }
        if (this == BF16) {
            int packedPair = panel[word + 16 * (quarter >> 1)];
            return Float.intBitsToFloat((quarter & 1) == 0 ? packedPair << 16 : packedPair & 0xffff0000);
        }
        return (float) (panel[word] << (24 - 8 * quarter));
    }

    /**
     * Packs weights into a panel.
     *
     * @param rows the weights as a row-major [64, inputs] matrix. For int8, they must be scaled to [-127, 127]
     */
    void pack(float[] rows, int inputs, int[] panel) {
        int quarterStride = 16 * inputs;
        for (int k = 0; k < inputs; k++) {
            for (int lane = 0, from = k, word = k * wordsPerInput; lane < 16; lane++, from += inputs, word++) {
                if (this == INT8) {
                    int bytes = 0;
                    for (int q = 0; q < 4; q++) {
                        bytes >>>= 8;
                        bytes |= Math.round(rows[from + q * quarterStride] - bytes / INT8_STEP) << 24;
                    }
                    panel[word] = bytes;
                    continue;
                }
                int a = Float.floatToRawIntBits(rows[from]);
                int b = Float.floatToRawIntBits(rows[from + quarterStride]);
                int c = Float.floatToRawIntBits(rows[from + 2 * quarterStride]);
                int d = Float.floatToRawIntBits(rows[from + 3 * quarterStride]);
                if (this == BF16) {
                    panel[word] = (a >>> 16) | b;
                    panel[word + 16] = (c >>> 16) | d;
                } else {
                    panel[word] = a;
                    panel[word + 16] = b;
                    panel[word + 32] = c;
                    panel[word + 48] = d;
                }
            }
        }
    }
}
