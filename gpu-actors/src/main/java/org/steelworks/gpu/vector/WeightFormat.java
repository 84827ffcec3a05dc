package org.steelworks.gpu.vector;

/**
 * How a panel stores the weights of one input. Output {@code 16 * quarter + lane} is in word {@code lane} of a group of 16 words, so
 * a vector of any width up to 16 loads neighbouring outputs.
 */
public enum WeightFormat {
    FP32(64),
    /** Two weights in a word. */
    BF16(32),
    /**
     * Four weights in a word, and a scale for each output. A weight is its word shifted left, without a mask. The lower bytes thus
     * act as a fraction, and the byte is rounded with that fraction taken into account.
     */
    INT8(16);

    /** The value of one step of a word's top byte. */
    static final float INT8_STEP = 0x1p24f;

    /** The number of 32-bit words per input in a panel. */
    final int words;

    WeightFormat(int words) {
        this.words = words;
    }

    /** Bytes of one weight. */
    public int bytes() {
        return words * Integer.BYTES / Kernels.PANEL;
    }

    /** @param word the index of the word for the input and lane */
    float weight(int[] panel, int word, int quarter) {
        if (this == FP32) {
            return Float.intBitsToFloat(panel[word + 16 * quarter]);
        }
        if (this == BF16) {
            int both = panel[word + 16 * (quarter >> 1)];
            return Float.intBitsToFloat((quarter & 1) == 0 ? both << 16 : both & 0xffff0000);
        }
        return (float) (panel[word] << (24 - 8 * quarter));
    }

    /** @param rows the 64 outputs' weights, row after row; for int8 between -127 and 127 */
    void pack(float[] rows, int inputs, int[] panel) {
        int quarter = 16 * inputs;
        for (int k = 0; k < inputs; k++) {
            for (int lane = 0, from = k, word = k * words; lane < 16; lane++, from += inputs, word++) {
                if (this == INT8) {
                    int bytes = 0;
                    for (int q = 0; q < 4; q++) {
                        bytes >>>= 8;
                        bytes |= Math.round(rows[from + q * quarter] - bytes / INT8_STEP) << 24;
                    }
                    panel[word] = bytes;
                    continue;
                }
                int a = Float.floatToRawIntBits(rows[from]);
                int b = Float.floatToRawIntBits(rows[from + quarter]);
                int c = Float.floatToRawIntBits(rows[from + 2 * quarter]);
                int d = Float.floatToRawIntBits(rows[from + 3 * quarter]);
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
