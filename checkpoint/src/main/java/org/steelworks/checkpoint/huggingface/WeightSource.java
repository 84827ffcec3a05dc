package org.steelworks.checkpoint.huggingface;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.tensor.Bfloat16;

/** Provides a model's weights as ranges of fp32 values. Not thread-safe. */
public interface WeightSource {
    /**
     * Fills {@code out} up to its limit with little-endian fp32.
     *
     * @param first the element offset within the parameter
     */
    void read(Parameter parameter, long first, ByteBuffer out) throws IOException;

    /** Like {@link #read}, but rounds to bf16. Uses a bounded amount of memory. */
    default void readBf16(Parameter parameter, long first, ByteBuffer out) throws IOException {
        int piece = Math.min(1 << 18, out.remaining() / Short.BYTES);
        ByteBuffer wide = ByteBuffer.allocate(piece * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        out.order(ByteOrder.LITTLE_ENDIAN);
        for (long at = first; out.hasRemaining(); at += piece) {
            int count = Math.min(piece, out.remaining() / Short.BYTES);
            read(parameter, at, wide.clear().limit(count * Float.BYTES));
            Bfloat16.narrow(wide.rewind(), out);
            out.position(out.position() + count * Short.BYTES);
        }
    }

    /** XXH3-128 of all weights of a model, in the table's order. */
    static Digest128 digest(ParameterTable table, WeightSource source) throws IOException {
        int piece = 1 << 18;
        DigestStream stream = new DigestStream();
        ByteBuffer buffer = ByteBuffer.allocate(piece * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        for (Parameter parameter : table.parameters()) {
            for (long first = 0; first < parameter.length(); first += piece) {
                buffer.clear().limit((int) Math.min(piece, parameter.length() - first) * Float.BYTES);
                source.read(parameter, first, buffer);
                stream.put(buffer.flip());
            }
        }
        return stream.digest();
    }
}
