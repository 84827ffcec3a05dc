package org.steelworks.checkpoint.edit;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.model.MergedAdapter;
import org.steelworks.core.model.Parameter;

/**
 * The mean of models with the same parameters, summed in fp64 in the order of the list. It reads one chunk of one model
 * at a time. Not thread-safe.
 */
public final class MeanWeights implements WeightSource {
    private static final int CHUNK_ELEMENTS = 1 << 18;

    private final List<WeightSource> parts;
    private final Fp64Sum sum = new Fp64Sum(CHUNK_ELEMENTS);

    public MeanWeights(List<WeightSource> parts) {
        this.parts = List.copyOf(parts);
    }

    @Override
    public void read(Parameter parameter, long first, ByteBuffer out) throws IOException {
        for (long offset = first; out.hasRemaining(); offset += CHUNK_ELEMENTS) {
            sum.start(Math.min(CHUNK_ELEMENTS, out.remaining() / Float.BYTES));
            for (WeightSource part : parts) {
                sum.add(part, parameter, offset);
            }
            sum.putMean(out);
        }
    }

    @Override
    public Optional<MergedAdapter> mergedAdapter(Parameter matrix) throws IOException {
        Optional<MergedAdapter> all = Optional.empty();
        for (WeightSource part : parts) {
            all = MergedAdapter.sum(all, part.mergedAdapter(matrix));
        }
        return all.map(adapter -> adapter.times(1f / parts.size()));
    }
}
