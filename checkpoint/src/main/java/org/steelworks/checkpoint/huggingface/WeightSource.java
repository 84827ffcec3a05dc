package org.steelworks.checkpoint.huggingface;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.model.MergedAdapter;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.tensor.Bfloat16;

/** Provides a model's weights as ranges of fp32 values. Not thread-safe. */
public interface WeightSource extends MergedAdapter.Reader {
    /**
     * Fills {@code out} up to its limit with little-endian fp32.
     *
     * @param first the element offset within the parameter
     */
    void read(Parameter parameter, long first, ByteBuffer out) throws IOException;

    /** A source whose matrices come from another one passes this on, so that a later QLoRA run keeps the adapters. */
    @Override
    default Optional<MergedAdapter> mergedAdapter(Parameter matrix) throws IOException {
        return Optional.empty();
    }

    /** Returns this model with a reader that wraps {@link #read}. Unlike that reader alone, it keeps the merged adapters. */
    default WeightSource readingWith(WeightSource reader) {
        return new WeightSource() {
            @Override
            public void read(Parameter parameter, long first, ByteBuffer out) throws IOException {
                reader.read(parameter, first, out);
            }

            @Override
            public Optional<MergedAdapter> mergedAdapter(Parameter matrix) throws IOException {
                return WeightSource.this.mergedAdapter(matrix);
            }
        };
    }

    /** Like {@link #read}, but rounds to bf16. Uses a bounded amount of memory. */
    default void readBf16(Parameter parameter, long first, ByteBuffer out) throws IOException {
        int chunkElements = Math.min(1 << 18, out.remaining() / Short.BYTES);
        ByteBuffer fp32Chunk = ByteBuffer.allocate(chunkElements * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        out.order(ByteOrder.LITTLE_ENDIAN);
        for (long offset = first; out.hasRemaining(); offset += chunkElements) {
            int count = Math.min(chunkElements, out.remaining() / Short.BYTES);
            read(parameter, offset, fp32Chunk.clear().limit(count * Float.BYTES));
            Bfloat16.narrow(fp32Chunk.rewind(), out);
            out.position(out.position() + count * Short.BYTES);
        }
    }

    /** XXH3-128 of all weights of a model, in the table's order. */
    static Digest128 digest(ParameterTable table, WeightSource source) throws IOException {
        int chunkElements = 1 << 18;
        DigestStream stream = new DigestStream();
        ByteBuffer buffer = ByteBuffer.allocate(chunkElements * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        for (Parameter parameter : table.parameters()) {
            for (long first = 0; first < parameter.length(); first += chunkElements) {
                buffer.clear().limit((int) Math.min(chunkElements, parameter.length() - first) * Float.BYTES);
                source.read(parameter, first, buffer);
                stream.put(buffer.flip());
            }
        }
        return stream.digest();
    }
}
