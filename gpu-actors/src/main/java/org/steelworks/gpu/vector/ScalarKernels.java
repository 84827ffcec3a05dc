package org.steelworks.gpu.vector;

/** The kernels as plain loops. They are the reference, and run until the JIT has compiled the vector kernels. */
record ScalarKernels(WeightFormat format) implements Kernels {
    @Override
    public int lanes() {
        return 1;
    }

    @Override
    public int tileRows() {
        return 1;
    }

    @Override
    public void multiplyTile(
            int[] panel,
            int offset,
            int inFeatures,
            float[] x,
            int x0,
            int xStride,
            int rows,
            float[] y,
            int y0,
            int yStride) {
        row(panel, offset, inFeatures, x, x0, y, y0);
    }

    @Override
    public void multiplyTwoPanels(
            int[] first, int[] second, int offset, int inFeatures, float[] x, int x0, float[] y, int y0, int y1) {
        row(first, offset, inFeatures, x, x0, y, y0);
        if (y1 != y0) {
            row(second, offset, inFeatures, x, x0, y, y1);
        }
    }

    /** Interleaves four FMA chains to hide their latency. */
    private void row(int[] panel, int offset, int inFeatures, float[] x, int x0, float[] y, int y0) {
        int words = format.wordsPerInput;
        for (int lane = 0; lane < 16; lane++) {
            float a = y[y0 + lane];
            float b = y[y0 + lane + 16];
            float c = y[y0 + lane + 32];
            float d = y[y0 + lane + 48];
            for (int k = 0, word = offset + lane; k < inFeatures; k++, word += words) {
                float input = x[x0 + k];
                if (words == PANEL) {
                    a = Math.fma(Float.intBitsToFloat(panel[word]), input, a);
                    b = Math.fma(Float.intBitsToFloat(panel[word + 16]), input, b);
                    c = Math.fma(Float.intBitsToFloat(panel[word + 32]), input, c);
                    d = Math.fma(Float.intBitsToFloat(panel[word + 48]), input, d);
                } else {
                    a = Math.fma(format.weight(panel, word, 0), input, a);
                    b = Math.fma(format.weight(panel, word, 1), input, b);
                    c = Math.fma(format.weight(panel, word, 2), input, c);
                    d = Math.fma(format.weight(panel, word, 3), input, d);
                }
            }
            y[y0 + lane] = a;
            y[y0 + lane + 16] = b;
            y[y0 + lane + 32] = c;
            y[y0 + lane + 48] = d;
        }
    }

    @Override
    public void exp(float[] x, int from, int count, float shift, float scale, float[] y, int to) {
        for (int i = 0; i < count; i++) {
            float value = Math.min(Math.max((x[from + i] - shift) * scale, -EXP_LIMIT), EXP_LIMIT);
            float rounded = value * LOG2_E + ROUNDING_BIAS;
            float exponent = rounded - ROUNDING_BIAS;
            float remainder = Math.fma(exponent, -LN2_LOW, Math.fma(exponent, -LN2_HIGH, value));
            // Taylor series of exp on the range-reduced argument.
            float sum = Math.fma(1f / 5040, remainder, 1f / 720);
            sum = Math.fma(Math.fma(Math.fma(sum, remainder, 1f / 120), remainder, 1f / 24), remainder, 1f / 6);
            sum = Math.fma(Math.fma(Math.fma(sum, remainder, 1f / 2), remainder, 1f), remainder, 1f);
            y[to + i] = sum * Float.intBitsToFloat((Float.floatToRawIntBits(rounded) + 127) << 23);
        }
    }
}
