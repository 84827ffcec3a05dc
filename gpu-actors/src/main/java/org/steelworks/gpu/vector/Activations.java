package org.steelworks.gpu.vector;

/**
 * A reusable buffer with one row of activations per token. Each row is padded to a multiple of {@link Kernels#PANEL}.
 */
final class Activations {
    final int width;
    final int stride;
    float[] values = {};

    Activations(long width) {
        this.width = Math.toIntExact(width);
        this.stride = PackedMatrix.padded(this.width);
    }

    /** Ensures capacity for the rows. The values are undefined afterwards. */
    void reserve(int rows) {
        if (values.length < rows * stride) {
            values = new float[rows * stride];
        }
    }

    /** @param bias null for none */
    void addBias(int row, float[] bias) {
        for (int i = 0; bias != null && i < width; i++) {
            values[row * stride + i] += bias[i];
        }
    }

    void add(int row, Activations other) {
        float[] sums = values;
        float[] addends = other.values;
        for (int i = row * stride; i < row * stride + width; i++) {
            sums[i] += addends[i];
        }
    }

    /** Applies RMSNorm to {@code weight.length} elements. May be used in place. */
    static void rmsNorm(float[] from, int fromOffset, float[] weight, double epsilon, float[] into, int intoOffset) {
        double sumOfSquares = 0;
        for (int i = 0; i < weight.length; i++) {
            sumOfSquares += (double) from[fromOffset + i] * from[fromOffset + i];
        }
        float inverseRms = (float) (1 / Math.sqrt(sumOfSquares / weight.length + epsilon));
        for (int i = 0; i < weight.length; i++) {
            into[intoOffset + i] = from[fromOffset + i] * inverseRms * weight[i];
        }
    }
}
