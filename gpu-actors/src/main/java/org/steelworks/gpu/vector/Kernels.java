package org.steelworks.gpu.vector;

/**
 * Matmul and exp micro-kernels for one weight format. A panel is a block of the weight matrix with layout [input
 * features][64 output features]. Each output is accumulated into {@code y} with fused multiply-adds in input order.
 */
interface Kernels {
    /** The number of outputs in a panel. */
    int PANEL = 64;

    /** {@link #exp} clamps its argument to plus or minus this value, and returns exactly 0 at the lower bound. */
    float EXP_LIMIT = 88;

    float LOG2_E = 1.442695f;
    /** Adding this constant rounds a float to an integer, which ends up in the low mantissa bits. */
    float ROUNDING_BIAS = 0x1.8p23f;
    // ln 2 split into high and low parts for range reduction. The high part times a small integer is exact.
    float LN2_HIGH = 0x1.62e4p-1f;
    float LN2_LOW = 0x1.7f7d1cp-20f;

    /** The number of floats in a vector register. */
    int lanes();

    /** The maximum number of rows for {@link #multiplyTile}. */
    int tileRows();

    /** Multiplies up to {@link #tileRows} rows with the panel that starts at word {@code offset}. */
    void multiplyTile(
            int[] panel,
            int offset,
            int inFeatures,
            float[] x,
            int x0,
            int xStride,
            int rows,
            float[] y,
            int y0,
            int yStride);

    /**
     * Multiplies one row by two panels, accumulating at {@code y0} and {@code y1}. For a single panel, pass it twice
     * with {@code y0 == y1}.
     */
    void multiplyTwoPanels(
            int[] first, int[] second, int offset, int inFeatures, float[] x, int x0, float[] y, int y0, int y1);

    /** Computes {@code y = exp((x - shift) * scale)} to within 2 ULP. {@code count} must be a multiple of 16. */
    void exp(float[] x, int from, int count, float shift, float scale, float[] y, int to);

    /** Multiplies any number of rows with a panel. */
    default void multiply(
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
        for (int row = 0; row < rows; row += tileRows()) {
            int count = Math.min(tileRows(), rows - row);
            int to = y0 + row * yStride;
            if (count == 1) {
                multiplyTwoPanels(panel, panel, offset, inFeatures, x, x0 + row * xStride, y, to, to);
            } else {
                multiplyTile(panel, offset, inFeatures, x, x0 + row * xStride, xStride, count, y, to, yStride);
            }
        }
    }
}
