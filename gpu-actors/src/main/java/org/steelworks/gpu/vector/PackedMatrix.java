package org.steelworks.gpu.vector;

import java.io.IOException;
import java.util.Arrays;

/**
 * A linear layer's weight matrix, packed on the heap in panels of 64 output features (see {@link Kernels}).
 * Multiplication is thread-safe, but must not overlap with {@link #fill}.
 */
final class PackedMatrix implements Embedding {
    /** The number of rows per task, chosen so that their inputs stay in the L2 cache. */
    private static final int BLOCK_ROWS = 32;

    /** Supplies the weights of a range of outputs in row-major order. */
    interface RowReader {
        void read(int first, int count, float[] into) throws IOException;
    }

    final int outFeatures;
    final int inFeatures;
    private final int[][] panels;
    /** The quantization scale of each output, or null unless the format is int8. */
    private final float[] scales;

    private WeightFormat format;

    /** @param int8 whether to quantize the weights to 8 bits. Otherwise packing is lossless. */
    PackedMatrix(int outFeatures, int inFeatures, boolean int8) {
        this.outFeatures = outFeatures;
        this.inFeatures = inFeatures;
        this.panels = new int[padded(outFeatures) / Kernels.PANEL][];
        this.scales = int8 ? new float[padded(outFeatures)] : null;
        this.format = int8 ? WeightFormat.INT8 : WeightFormat.BF16;
    }

    /** Rounds up to a multiple of {@link Kernels#PANEL}. */
    static int padded(int outFeatures) {
        return (outFeatures + Kernels.PANEL - 1) / Kernels.PANEL * Kernels.PANEL;
    }

    /** The heap bytes of such a matrix. */
    static long bytes(int outFeatures, int inFeatures, WeightFormat format) {
        long scaleBytes = format == WeightFormat.INT8 ? Float.BYTES : 0;
        return padded(outFeatures) * ((long) inFeatures * format.bytes() + scaleBytes);
    }

    /** Chooses fp32 before the first {@link #fill}. */
    void preferFp32() {
        format = WeightFormat.FP32;
    }

    WeightFormat format() {
        return format;
    }

    /**
     * Reads all weights once, in order. The matrix switches to fp32 at the first weight that bf16 cannot represent.
     *
     * @param rows a scratch buffer for the weights of one panel
     */
    void fill(RowReader source, float[] rows) throws IOException {
        for (int p = 0; p < panels.length; p++) {
            int count = Math.min(Kernels.PANEL, outFeatures - p * Kernels.PANEL);
            source.read(p * Kernels.PANEL, count, rows);
            Arrays.fill(rows, count * inFeatures, Kernels.PANEL * inFeatures, 0);
            if (format == WeightFormat.INT8) {
                scale(rows, p);
            } else if (format == WeightFormat.BF16 && !fitsBf16(rows, count * inFeatures)) {
                upcastToFp32(p);
            }
            if (panels[p] == null || panels[p].length != inFeatures * format.wordsPerInput) {
                panels[p] = new int[inFeatures * format.wordsPerInput];
            }
            format.pack(rows, inFeatures, panels[p]);
        }
    }

    private static boolean fitsBf16(float[] values, int count) {
        int bits = 0;
        for (int i = 0; i < count; i++) {
            bits |= Float.floatToRawIntBits(values[i]);
        }
        return (bits & 0xffff) == 0;
    }

    private void upcastToFp32(int filledPanels) {
        for (int p = 0; p < filledPanels; p++) {
            int[] fp32Panel = new int[inFeatures * Kernels.PANEL];
            for (int i = 0; i < fp32Panel.length; i++) {
                int word = i / Kernels.PANEL * format.wordsPerInput + i % 16;
                fp32Panel[i] = Float.floatToRawIntBits(format.weight(panels[p], word, i / 16 % 4));
            }
            panels[p] = fp32Panel;
        }
        format = WeightFormat.FP32;
    }

    private void scale(float[] rows, int panel) {
        for (int row = 0; row < Kernels.PANEL; row++) {
            float absMax = 0;
            for (int i = row * inFeatures; i < (row + 1) * inFeatures; i++) {
                absMax = Math.max(absMax, Math.abs(rows[i]));
            }
            float quantizationStep = absMax / Byte.MAX_VALUE;
            scales[panel * Kernels.PANEL + row] = quantizationStep / WeightFormat.INT8_STEP;
            for (int i = row * inFeatures; quantizationStep > 0 && i < (row + 1) * inFeatures; i++) {
                rows[i] /= quantizationStep;
            }
        }
    }

    @Override
    public void row(int output, float[] into, int offset) {
        int[] panel = panels[output / Kernels.PANEL];
        float scale = scales == null ? 1 : scales[output];
        for (int k = 0; k < inFeatures; k++) {
            into[offset + k] = format.weight(panel, k * format.wordsPerInput + output % 16, output / 16 % 4) * scale;
        }
    }

    /** The number of independent tasks in a matmul with this many rows. */
    int taskCount(int rows) {
        return rows == 1 ? (panels.length + 1) / 2 : panels.length * ((rows + BLOCK_ROWS - 1) / BLOCK_ROWS);
    }

    /**
     * Computes one of the {@link #taskCount} tiles of {@code out = in W^T}.
     *
     * @param column the first of the columns of {@code out} that receive the {@link #padded} output features
     * @param accumulate whether the product is added to {@code out}, which int8 does not allow
     */
    void multiply(int task, Activations in, int rows, Activations out, int column, boolean accumulate) {
        Kernels kernels = KernelChoice.current(format);
        float[] y = out.values;
        if (rows == 1) {
            int first = 2 * task;
            int second = Math.min(first + 1, panels.length - 1);
            int y0 = column + first * Kernels.PANEL;
            int y1 = column + second * Kernels.PANEL;
            if (!accumulate) {
                Arrays.fill(y, y0, y1 + Kernels.PANEL, 0);
            }
            kernels.multiplyTwoPanels(panels[first], panels[second], 0, inFeatures, in.values, 0, y, y0, y1);
            applyScales(y, column, first * Kernels.PANEL, (second + 1) * Kernels.PANEL);
            return;
        }
        int blocks = (rows + BLOCK_ROWS - 1) / BLOCK_ROWS;
        int output = task / blocks * Kernels.PANEL;
        int from = task % blocks * BLOCK_ROWS;
        int to = Math.min(rows, from + BLOCK_ROWS);
        for (int row = from; !accumulate && row < to; row++) {
            int y0 = out.offset(row) + column + output;
            Arrays.fill(y, y0, y0 + Kernels.PANEL, 0);
        }
        kernels.multiply(
                panels[task / blocks],
                0,
                inFeatures,
                in.values,
                in.offset(from),
                in.stride,
                to - from,
                y,
                out.offset(from) + column + output,
                out.stride);
        for (int row = from; row < to; row++) {
            applyScales(y, out.offset(row) + column, output, output + Kernels.PANEL);
        }
    }

    private void applyScales(float[] y, int row, int from, int to) {
        for (int output = from; scales != null && output < to; output++) {
            y[row + output] *= scales[output];
        }
    }
}
