package org.steelworks.checkpoint.edit;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.model.Parameter;

/** Sums ranges of fp32 weights in fp64, in the order of the calls, and rounds their mean once. Not thread-safe. */
final class Fp64Sum {
    private final ByteBuffer bytes;
    private final float[] values;
    private final double[] sums;
    private int length;
    private int terms;

    /** @param capacity the maximum length of a range */
    Fp64Sum(int capacity) {
        bytes = ByteBuffer.allocate(capacity * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        values = new float[capacity];
        sums = new double[capacity];
    }

    /** Begins a sum of ranges with this many elements. */
    void start(int elements) {
        length = elements;
        terms = 0;
        // Unlike 0.0, this keeps the sign of every zero that is added to it.
        Arrays.fill(sums, 0, length, -0.0);
    }

    void add(WeightSource source, Parameter parameter, long first) throws IOException {
        source.read(parameter, first, bytes.clear().limit(length * Float.BYTES));
        bytes.rewind().asFloatBuffer().get(values, 0, length);
        for (int i = 0; i < length; i++) {
            sums[i] += values[i];
        }
        terms++;
    }

    /** Appends the mean as little-endian fp32. */
    void putMean(ByteBuffer out) {
        for (int i = 0; i < length; i++) {
            values[i] = (float) (sums[i] / terms);
        }
        out.order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer().put(values, 0, length);
        out.position(out.position() + length * Float.BYTES);
    }
}
