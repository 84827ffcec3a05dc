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

    /** The index in {@link #values} at which a row starts. */
    int offset(int row) {
        return row * stride;
    }

    static void scale(float[] x, int from, int count, float factor) {
        for (int i = from; i < from + count; i++) {
            x[i] *= factor;
        }
    }

    static double sumOfSquares(float[] x, int from, int count) {
        double sum = 0;
        for (int i = from; i < from + count; i++) {
            sum += (double) x[i] * x[i];
        }
        return sum;
    }

    static float inverseRms(float[] x, int from, int count, double epsilon) {
        return (float) (1 / Math.sqrt(sumOfSquares(x, from, count) / count + epsilon));
    }

    /** Applies RMSNorm with the gain {@code weight + gainOffset} to {@code weight.length} elements. May be used in place. */
    static void rmsNorm(
            float[] from,
            int fromOffset,
            float[] weight,
            float gainOffset,
            double epsilon,
            float[] into,
            int intoOffset) {
        float inverseRms = inverseRms(from, fromOffset, weight.length, epsilon);
        for (int i = 0; i < weight.length; i++) {
            into[intoOffset + i] = from[fromOffset + i] * inverseRms * (weight[i] + gainOffset);
        }
    }
}
