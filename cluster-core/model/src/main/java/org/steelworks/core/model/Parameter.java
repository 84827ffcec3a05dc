package org.steelworks.core.model;

import org.steelworks.core.tensor.Shape;

/**
 * A named tensor of the model and its position in the flat vectors.
 *
 * @param name the Hugging Face name, such as {@code model.layers.0.mlp.down_proj.weight}
 * @param shape as in a Hugging Face file, so linear weights are [out, in]
 * @param vector the ordinal of the {@link FlatVector} that holds the tensor or its first {@link ParameterPiece}
 * @param offset the index of its first element in that vector
 * @param init the initialization
 */
public record Parameter(String name, Shape shape, int vector, long offset, Init init) {
    /**
     * The initial distribution: normal or uniform, or the constant {@code mean} if {@code deviation} is 0.
     *
     * @param logarithm whether the parameter is the logarithm of the drawn number
     * @param zeroRow a row of a matrix that starts as zeros, or -1
     */
    public record Init(double mean, double deviation, boolean uniform, boolean logarithm, int zeroRow) {
        static final Init ZERO = new Init(0, 0);
        static final Init ONE = new Init(1, 0);

        public Init(double mean, double deviation) {
            this(mean, deviation, false);
        }

        public Init(double mean, double deviation, boolean uniform) {
            this(mean, deviation, uniform, false, -1);
        }

        /** The logarithm of a number that is uniform between the bounds. */
        static Init logOfUniform(double low, double high) {
            return new Init((low + high) / 2, (high - low) / StrictMath.sqrt(12), true, true, -1);
        }

        Init withZeroRow(int row) {
            return new Init(mean, deviation, uniform, logarithm, row);
        }
    }

    /** Returns the number of elements. */
    public long length() {
        return shape.elements();
    }
}
