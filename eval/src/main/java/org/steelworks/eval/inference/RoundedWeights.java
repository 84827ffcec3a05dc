package org.steelworks.eval.inference;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;

/**
 * Rounds each matrix to signed integers, with one scale for 32 weights. As in GGUF files, the embedding and the head keep
 * at least 6 bits. Not thread-safe.
 */
record RoundedWeights(ParameterTable table, WeightSource original, int bits) implements WeightSource {
    private static final int BLOCK = 32;
    private static final int MIN_EMBEDDING_BITS = 6;

    @Override
    public void read(Parameter parameter, long first, ByteBuffer out) throws IOException {
        FloatBuffer values = out.slice().order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer();
        original.read(parameter, first, out);
        if (parameter.shape().rank() != 2) {
            return;
        }
        int levels = 1 << ((table.isLayerMatrix(parameter) ? bits : Math.max(bits, MIN_EMBEDDING_BITS)) - 1);
        for (int from = 0; from < values.limit(); from += BLOCK) {
            int to = Math.min(values.limit(), from + BLOCK);
            float largest = 0;
            for (int i = from; i < to; i++) {
                largest = Math.max(largest, Math.abs(values.get(i)));
            }
            float step = Math.max(largest / levels, Float.MIN_NORMAL);
            for (int i = from; i < to; i++) {
                values.put(i, (float) Math.rint(values.get(i) / step) * step);
            }
        }
    }
}
