package org.steelworks.text.fasttext;

import java.io.IOException;
import org.steelworks.text.bytes.LargeBytes;

/**
 * An unquantized matrix. The file stores the row count and dimension (64 bits each), followed by the floats, which stay
 * memory-mapped.
 */
record DenseMatrix(LargeBytes floats, long count, int dimension) implements Rows {
    static DenseMatrix read(FileCursor file) throws IOException {
        long count = file.int64();
        long dimension = file.int64();
        long availableFloats = file.remaining() / Float.BYTES;
        if (count < 1
                || dimension < 1
                || dimension > Math.min(availableFloats, Integer.MAX_VALUE)
                || count > availableFloats / dimension) {
            throw InvalidFastTextModel.damaged(
                    "a matrix of " + count + " rows of " + dimension + " in " + file.remaining() + " bytes");
        }
        return new DenseMatrix(file.mapNext(count * dimension * Float.BYTES), count, (int) dimension);
    }

    @Override
    public void addTo(float[] sums, int row) {
        floats.addFloats(offset(row), sums);
    }

    @Override
    public float dot(float[] vector, int row) {
        long rowOffset = offset(row);
        float sum = 0;
        for (int i = 0; i < dimension; i++) {
            sum += floats.getFloat(rowOffset + (long) i * Float.BYTES) * vector[i];
        }
        return sum;
    }

    private long offset(int row) {
        return (long) row * dimension * Float.BYTES;
    }
}
