package org.steelworks.gpu.vector;

/**
 * The inner loops for one weight format. A panel holds the weights of 64 outputs, input after input. Each output is one chain of
 * fused multiply-adds over the inputs in order, and starts from the value that is already in {@code y}.
 */
interface Kernels {
    /** The number of outputs in a panel. */
    int PANEL = 64;

    /** At this distance below 0, {@link #exp} gives exactly 0. */
    float EXP_LIMIT = 88;

    float LOG2_E = 1.442695f;
    /** Adding this rounds to a whole number, which is then in the low bits. */
    float ROUNDER = 0x1.8p23f;
    // ln 2 in two parts. A product of the first with a small whole number is exact.
    float LN2_HIGH = 0x1.62e4p-1f;
    float LN2_LOW = 0x1.7f7d1cp-20f;

    /** The number of floats in a vector register. */
    int lanes();

    /** The maximum number of rows for {@link #tile}. */
    int tileRows();

    /** Multiplies up to {@link #tileRows} rows with the panel that starts at word {@code offset}. */
    void tile(
            int[] panel,
            int offset,
            int inputs,
            float[] x,
            int x0,
            int xStride,
            int rows,
            float[] y,
            int y0,
            int yStride);

    /** Multiplies one row with two panels. They may be the same, with the same outputs. */
    void pair(int[] first, int[] second, int offset, int inputs, float[] x, int x0, float[] y, int y0, int y1);

    /** {@code y = exp((x - shift) * scale)} for a multiple of 16 numbers, within two units in the last place. */
    void exp(float[] x, int from, int count, float shift, float scale, float[] y, int to);

    /** Multiplies any number of rows with a panel. */
    default void multiply(
            int[] panel,
            int offset,
            int inputs,
            float[] x,
            int x0,
            int xStride,
            int rows,
            float[] y,
            int y0,
            int yStride) {
        for (int row = 0; row < rows; row += tileRows()) {
            int count = Math.min(tileRows(), rows - row);
            int to = y0 + row * yStride;
            if (count == 1) {
                pair(panel, panel, offset, inputs, x, x0 + row * xStride, y, to, to);
            } else {
                tile(panel, offset, inputs, x, x0 + row * xStride, xStride, count, y, to, yStride);
            }
        }
    }
}
