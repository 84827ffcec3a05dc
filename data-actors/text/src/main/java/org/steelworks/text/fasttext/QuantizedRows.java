package org.steelworks.text.fasttext;

import java.io.IOException;
import org.steelworks.text.bytes.LargeBytes;

/**
 * A product-quantized matrix. One code byte per subvector selects a centroid, and an optional byte per row selects its
 * norm. The codes stay memory-mapped.
 *
 * <p>The file stores a flag for norms, the row count and dimension (64 bits each), the size of the codes, the codes,
 * the codebook, and then the norms' codes and codebook.
 *
 * @param normCodes null, like {@code norms}, if the rows have no norms
 */
record QuantizedRows(LargeBytes codes, long count, Codebook codebook, LargeBytes normCodes, Codebook norms)
        implements Rows {
    static QuantizedRows read(FileCursor file) throws IOException {
        boolean hasNorms = file.bool();
        long count = file.int64();
        long dimension = file.int64();
        long size = file.int32();
        if (count < 1 || dimension < 1 || size < count) {
            throw InvalidFastTextModel.damaged(
                    "a matrix of " + count + " rows of " + dimension + " in " + size + " bytes of codes");
        }
        LargeBytes codes = file.mapNext(size);
        Codebook codebook = Codebook.read(file, dimension);
        if (size / codebook.subvectors() != count || size % codebook.subvectors() != 0) {
            throw InvalidFastTextModel.damaged(
                    count + " rows of " + codebook.subvectors() + " pieces in " + size + " bytes of codes");
        }
        return hasNorms
                ? new QuantizedRows(codes, count, codebook, file.mapNext(count), Codebook.read(file, 1))
                : new QuantizedRows(codes, count, codebook, null, null);
    }

    @Override
    public int dimension() {
        return codebook.dimension();
    }

    @Override
    public void addTo(float[] sums, int row) {
        float norm = norm(row);
        long codeOffset = (long) row * codebook.subvectors();
        int index = 0;
        for (int subvector = 0; subvector < codebook.subvectors(); subvector++) {
            int centroidOffset = codebook.centroidOffset(subvector, codes.getByte(codeOffset + subvector) & 0xFF);
            int length = codebook.length(subvector);
            for (int i = 0; i < length; i++) {
                sums[index++] += norm * codebook.centroids()[centroidOffset + i];
            }
        }
    }

    @Override
    public float dot(float[] vector, int row) {
        long codeOffset = (long) row * codebook.subvectors();
        float sum = 0;
        int index = 0;
        for (int subvector = 0; subvector < codebook.subvectors(); subvector++) {
            int centroidOffset = codebook.centroidOffset(subvector, codes.getByte(codeOffset + subvector) & 0xFF);
            int length = codebook.length(subvector);
            for (int i = 0; i < length; i++) {
                sum += vector[index++] * codebook.centroids()[centroidOffset + i];
            }
        }
        return sum * norm(row);
    }

    private float norm(int row) {
        return norms == null ? 1 : norms.centroids()[norms.centroidOffset(0, normCodes.getByte(row) & 0xFF)];
    }
}
