package org.steelworks.ops.run.finetune;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.util.Optional;
import java.util.stream.IntStream;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;

/**
 * Detects whether a token's LM head row was never trained. Tokens that never occur in pretraining all get the same
 * updates, so their rows end up nearly equal or near zero. The model then cannot give one of them a distinctly higher
 * logit.
 */
final class UntrainedRow {
    /**
     * The distance threshold, as a fraction of the rows' RMS distance from their mean. For {@code <|im_end|>}, the
     * nearest other row is at 0.02 and 0.07 in the base models SmolLM2-135M and 360M, and at 0.15 to 0.19 in the three
     * SmolLM2 Instruct models. Rounding to bf16 moves a row by less than 0.004 of its norm.
     */
    private static final double RELATIVE_DISTANCE_THRESHOLD = 0.1;

    private static final int BUFFER_FLOATS = 1 << 18;
    private static final String NEAR_ZERO = "is near zero";

    private UntrainedRow() {}

    /**
     * Returns why the row appears untrained, such as "is near zero", or empty if it was trained. Scans the LM head
     * once, in chunks, unless the row is zero.
     */
    static Optional<String> find(ModelSpec spec, WeightSource weights, int token) throws IOException {
        Parameter head = ParameterTable.of(spec).find(spec.tied() ? "model.embed_tokens.weight" : "lm_head.weight");
        int width = spec.hiddenSize();
        int rows = spec.vocabSize();
        int rowsPerRead = Math.max(1, BUFFER_FLOATS / width);
        ByteBuffer buffer =
                ByteBuffer.allocate(rowsPerRead * width * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        float[] tokenRow = new float[width];
        weights.read(head, (long) token * width, buffer.limit(width * Float.BYTES));
        buffer.rewind().asFloatBuffer().get(tokenRow);
        if (IntStream.range(0, width).allMatch(i -> tokenRow[i] == 0)) {
            return Optional.of(NEAR_ZERO);
        }

        // All distances are squared, and measured from the token's row.
        double minSquaredDistance = Double.POSITIVE_INFINITY;
        double totalSquaredDistance = 0;
        double[] sums = new double[width];
        float[] row = new float[width];
        for (int first = 0; first < rows; first += rowsPerRead) {
            int count = Math.min(rowsPerRead, rows - first);
            weights.read(head, (long) first * width, buffer.clear().limit(count * width * Float.BYTES));
            FloatBuffer values = buffer.rewind().asFloatBuffer();
            for (int id = first; id < first + count; id++) {
                values.get(row);
                double distance = addDifference(row, tokenRow, sums);
                totalSquaredDistance += distance;
                minSquaredDistance = id == token ? minSquaredDistance : Math.min(minSquaredDistance, distance);
            }
        }
        double variance = totalSquaredDistance / rows;
        double squaredNorm = 0;
        for (int i = 0; i < width; i++) {
            variance -= Math.pow(sums[i] / rows, 2);
            squaredNorm += Math.pow(tokenRow[i], 2);
        }
        double squaredThreshold = RELATIVE_DISTANCE_THRESHOLD * RELATIVE_DISTANCE_THRESHOLD * variance;
        if (squaredNorm <= squaredThreshold) {
            return Optional.of(NEAR_ZERO);
        }
        return minSquaredDistance <= squaredThreshold
                ? Optional.of("is almost the same as that of another token")
                : Optional.empty();
    }

    /** Adds the difference of two rows to {@code sums}, and returns its squared norm. */
    private static double addDifference(float[] row, float[] tokenRow, double[] sums) {
        double squaredDistance = 0;
        for (int i = 0; i < row.length; i++) {
            double difference = row[i] - tokenRow[i];
            sums[i] += difference;
            squaredDistance += difference * difference;
        }
        return squaredDistance;
    }
}
