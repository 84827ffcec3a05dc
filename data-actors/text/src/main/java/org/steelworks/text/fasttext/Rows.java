package org.steelworks.text.fasttext;

import java.io.IOException;

/** A float32 matrix with row access. Implementations are thread-safe. */
interface Rows {
    /** The number of rows. */
    long count();

    /** The number of columns. */
    int dimension();

    /** Adds a row to {@code sums}, of the same dimension. */
    void addTo(float[] sums, int row);

    /** The dot product of a row with {@code vector}, summed in index order. */
    float dot(float[] vector, int row);

    /** Reads the matrix at the cursor. */
    static Rows read(FileCursor file, boolean quantized) throws IOException {
        return quantized ? QuantizedRows.read(file) : DenseMatrix.read(file);
    }
}
