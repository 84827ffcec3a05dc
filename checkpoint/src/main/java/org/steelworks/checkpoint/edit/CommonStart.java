package org.steelworks.checkpoint.edit;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;

/**
 * Tells from their weights whether two models were trained from the same start. The sign and the order of hidden units
 * are arbitrary, so the matrices of models with different random starts are uncorrelated, even after training on the
 * same data.
 *
 * @param correlation the mean of Pearson's coefficient over samples of the layers' matrices
 * @param elements the number of weights in those samples
 */
public record CommonStart(double correlation, long elements) {
    private static final int SAMPLE_ELEMENTS = 1 << 14;

    /** Trained weights are not independent of each other, so chance reaches further than their number suggests. */
    private static final double MIN_CORRELATION = 0.05;

    private static final double STANDARD_ERRORS = 4;

    /** Reads the first elements of each matrix of a layer. Constant and non-finite samples are left out. */
    public static CommonStart measure(ParameterTable table, WeightSource one, WeightSource other) throws IOException {
        double weightedSum = 0;
        long elements = 0;
        for (Parameter parameter : table.parameters()) {
            if (table.isLayerMatrix(parameter)) {
                int count = (int) Math.min(SAMPLE_ELEMENTS, parameter.length());
                double coefficient = pearson(sample(one, parameter, count), sample(other, parameter, count));
                if (Double.isFinite(coefficient)) {
                    weightedSum += count * coefficient;
                    elements += count;
                }
            }
        }
        return new CommonStart(elements == 0 ? 0 : weightedSum / elements, elements);
    }

    /** Whether chance explains the correlation. False if nothing could be compared. */
    public boolean isAbsent() {
        return elements > 0 && correlation < Math.max(MIN_CORRELATION, STANDARD_ERRORS / Math.sqrt((double) elements));
    }

    private static FloatBuffer sample(WeightSource source, Parameter parameter, int count) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(count * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        source.read(parameter, 0, bytes);
        return bytes.rewind().asFloatBuffer();
    }

    private static double pearson(FloatBuffer xs, FloatBuffer ys) {
        double meanX = mean(xs);
        double meanY = mean(ys);
        double xx = 0;
        double xy = 0;
        double yy = 0;
        for (int i = 0; i < xs.limit(); i++) {
            double x = xs.get(i) - meanX;
            double y = ys.get(i) - meanY;
            xx += x * x;
            xy += x * y;
            yy += y * y;
        }
        return xy / Math.sqrt(xx * yy);
    }

    private static double mean(FloatBuffer values) {
        double sum = 0;
        for (int i = 0; i < values.limit(); i++) {
            sum += values.get(i);
        }
        return sum / values.limit();
    }
}
