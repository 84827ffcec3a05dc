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
        LargeBytes codes = file.part(size);
        Codebook codebook = Codebook.read(file, dimension);
        if (size / codebook.subvectors() != count || size % codebook.subvectors() != 0) {
            throw InvalidFastTextModel.damaged(
                    count + " rows of " + codebook.subvectors() + " pieces in " + size + " bytes of codes");
        }
        return hasNorms
                ? new QuantizedRows(codes, count, codebook, file.part(count), Codebook.read(file, 1))
                : new QuantizedRows(codes, count, codebook, null, null);
    }

    @Override
    public int dimension() {
        return codebook.dimension();
    }

    @Override
    public void addTo(float[] sums, int row) {
        float norm = norm(row);
        long code = (long) row * codebook.subvectors();
        int at = 0;
        for (int subvector = 0; subvector < codebook.subvectors(); subvector++) {
            int from = codebook.start(subvector, codes.getByte(code + subvector) & 0xFF);
            int length = codebook.length(subvector);
            for (int i = 0; i < length; i++) {
                sums[at++] += norm * codebook.floats()[from + i];
            }
        }
    }

    @Override
    public float dot(float[] vector, int row) {
        long code = (long) row * codebook.subvectors();
        float sum = 0;
        int at = 0;
        for (int subvector = 0; subvector < codebook.subvectors(); subvector++) {
            int from = codebook.start(subvector, codes.getByte(code + subvector) & 0xFF);
            int length = codebook.length(subvector);
            for (int i = 0; i < length; i++) {
                sum += vector[at++] * codebook.floats()[from + i];
            }
        }
        return sum * norm(row);
    }

    private float norm(int row) {
        return norms == null ? 1 : norms.floats()[norms.start(0, normCodes.getByte(row) & 0xFF)];
    }
}
