package org.steelworks.checkpoint.huggingface;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.util.Optional;
import org.steelworks.core.model.MergedAdapter;
import org.steelworks.core.model.Nf4Layout;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.tensor.Nf4;

/**
 * Reads a model with the values that it has as the base of QLoRA. Its {@link MergedAdapter}s are not quantized. Not
 * thread-safe.
 *
 * @param table the model without an adapter
 * @param original its weights before the quantization
 */
public record Nf4Source(ParameterTable table, WeightSource original) implements WeightSource {
    /** Returns the quantized base of an adapter, the source itself if it is quantized, or empty. */
    public static Optional<Nf4Source> within(WeightSource source) {
        WeightSource frozen = source instanceof AdaptedModel adapted ? adapted.frozenWeights() : source;
        return frozen instanceof Nf4Source quantized ? Optional.of(quantized) : Optional.empty();
    }

    @Override
    public void read(Parameter parameter, long first, ByteBuffer out) throws IOException {
        if (!Nf4Layout.quantizes(table, parameter)) {
            original.read(parameter, first, out);
            return;
        }
        Optional<MergedAdapter> merged = mergedAdapter(parameter);
        out.order(ByteOrder.LITTLE_ENDIAN);
        for (long next = first; out.hasRemaining(); ) {
            long end = next + out.remaining() / Float.BYTES;
            long blockStart = next / Nf4.BLOCK * Nf4.BLOCK;
            long wholeEnd = end == parameter.length() ? end : end / Nf4.BLOCK * Nf4.BLOCK;
            int count;
            if (blockStart == next && wholeEnd > next) {
                count = (int) (wholeEnd - next);
                readBlocks(parameter, merged, next, out.slice(out.position(), count * Float.BYTES));
                out.position(out.position() + count * Float.BYTES);
            } else {
                // The range has only a part of this block.
                int length = (int) Math.min(Nf4.BLOCK, parameter.length() - blockStart);
                ByteBuffer block = ByteBuffer.allocate(length * Float.BYTES);
                readBlocks(parameter, merged, blockStart, block);
                count = (int) (Math.min(end, blockStart + length) - next);
                out.put(block.slice((int) (next - blockStart) * Float.BYTES, count * Float.BYTES));
            }
            next += count;
        }
    }

    private void readBlocks(Parameter parameter, Optional<MergedAdapter> merged, long first, ByteBuffer out)
            throws IOException {
        FloatBuffer values = out.order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer();
        original.read(parameter, first, out);
        merged.ifPresent(adapter -> adapter.subtractFrom(first, values));
        Nf4.round(values);
        merged.ifPresent(adapter -> adapter.addTo(first, values));
    }

    @Override
    public Optional<MergedAdapter> mergedAdapter(Parameter matrix) throws IOException {
        return original.mergedAdapter(matrix);
    }
}
