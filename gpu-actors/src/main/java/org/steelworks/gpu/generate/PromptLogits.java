package org.steelworks.gpu.generate;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.KvCache;
import org.steelworks.gpu.model.SteelDecoder;

/**
 * What may follow each of many prompts. Prompts that begin like an earlier one are read from where they differ; the bits are
 * the same as if each were read alone. Device thread only.
 */
public final class PromptLogits implements AutoCloseable {
    /** Prompts of full length that are kept. */
    private static final int KEPT = 4;

    private final SteelDecoder decoder;
    private final DeviceVectors weights;
    private final Prefill reader;
    private final ByteBuffer logits;

    public PromptLogits(SteelDecoder decoder, DeviceVectors weights) {
        this.decoder = decoder;
        this.weights = weights;
        this.reader = new Prefill(
                decoder,
                weights,
                KEPT
                        * KvCache.bytes(
                                decoder.table().spec(), decoder.table().spec().maxPositions()));
        this.logits = AlignedBuffers.allocate(DType.F32, decoder.table().spec().vocabSize());
    }

    /** Logits of the token that follows {@code ids}, one per vocabulary id. */
    public float[] next(int[] ids, BooleanSupplier cancelled) {
        SequenceState text = new SequenceState(ids, decoder.cache(ids.length), -1);
        try {
            Prefill.Read read = null;
            while (read == null) {
                read = reader.next(text, List.of(), cancelled);
            }
            try (var last = read.last()) {
                decoder.logitsBehind(last, weights, logits, cancelled);
            }
        } catch (RuntimeException e) {
            text.close();
            throw e;
        }
        reader.keep(text);
        float[] values = new float[logits.capacity() / Float.BYTES];
        logits.asFloatBuffer().get(values);
        return values;
    }

    @Override
    public void close() {
        reader.close();
    }
}
