package org.steelworks.gpu.vector;

import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.tensor.Bfloat16;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.tensor.FlatVectors;

/** A matrix of which a pass reads only the rows of its tokens. Thread-safe. */
interface Embedding {
    /** Copies one row as fp32. */
    void row(int id, float[] into, int offset);

    /** Reads a parameter where it is, in fp32 or bf16. */
    static Embedding inPlace(FlatVectors weights, Parameter parameter) {
        ByteBuffer bytes = weights.bytes(parameter);
        int width = (int) parameter.shape().extent(1);
        if (weights.dtype(parameter.vector()) == DType.F32) {
            FloatBuffer values = bytes.asFloatBuffer();
            return (id, into, offset) -> values.get(id * width, into, offset, width);
        }
        return (id, into, offset) -> {
            for (int i = 0; i < width; i++) {
                into[offset + i] = Bfloat16.value(bytes.getShort((id * width + i) * Short.BYTES));
            }
        };
    }
}
