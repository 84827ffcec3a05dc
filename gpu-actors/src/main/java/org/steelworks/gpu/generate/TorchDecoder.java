package org.steelworks.gpu.generate;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.KvCache;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.tensor.DeviceTensor;

/**
 * Generation with libtorch. The bits of a sequence depend on the batch size and on its chunks, so both are fixed. Device thread only.
 */
public final class TorchDecoder implements Decoder<SequenceState> {
    private final SteelDecoder decoder;
    private final DeviceVectors weights;
    private final PrefixCache<SequenceState> finished;
    private ByteBuffer logits = AlignedBuffers.allocate(0);

    /** @param remembered the size of the prefix cache in bytes */
    public TorchDecoder(SteelDecoder decoder, DeviceVectors weights, long remembered) {
        this.decoder = decoder;
        this.weights = weights;
        this.finished = new PrefixCache<>(decoder.mixesPositions() ? 0 : remembered, SequenceState::close);
    }

    @Override
    public ModelSpec spec() {
        return decoder.table().spec();
    }

    @Override
    public SequenceState open(int[] prompt, int capacity, int scored) {
        return new SequenceState(prompt, decoder.cache(capacity), scored, Chunking.of(decoder.placement()));
    }

    @Override
    public Prefilled prefill(SequenceState text, Collection<SequenceState> others, BooleanSupplier cancelled) {
        // a non-causal model prefills the whole prompt in one pass, as in training
        if (!decoder.mixesPositions()) {
            take(text, others);
        }
        int[] prompt = text.tokens();
        int from = text.read();
        int end = decoder.mixesPositions() ? prompt.length : text.chunkEnd(from);
        int[] ids = Arrays.copyOfRange(prompt, from, end);
        try (DeviceTensor h = decoder.read(ids, weights, text.cache, cancelled)) {
            List<TopLogProbs> scores = scores(text, h, ids);
            if (end == prompt.length) {
                decoder.logitsBehind(h, weights, logits(1), cancelled);
                // the first token has no score
                return new Prefilled(
                        ids.length,
                        row(0),
                        Stream.concat(text.scores().stream(), scores.stream())
                                .skip(1)
                                .toList());
            }
            if (text.scored() < 0) {
                text.add();
            } else {
                text.add(scores, decoder.lastPosition(h));
            }
            return new Prefilled(ids.length, null, List.of());
        }
    }

    private void take(SequenceState text, Collection<SequenceState> others) {
        SequenceState alike = finished.longest(others, other -> other.shared(text), text.read());
        if (alike != null) {
            int end = alike.shared(text);
            decoder.copy(alike.cache, text.cache, end);
            text.follow(alike, end, decoder::lastPosition);
        }
    }

    private List<TopLogProbs> scores(SequenceState text, DeviceTensor h, int... ids) {
        if (text.scored() < 0) {
            return List.of();
        }
        DeviceTensor end = text.end();
        try (DeviceTensor first = end == null ? decoder.beforeFirst() : null) {
            return Arrays.stream(decoder.alternatives(end == null ? first : end, h, ids, weights, text.scored()))
                    .map(TopLogProbs::of)
                    .toList();
        }
    }

    @Override
    public List<float[]> step(List<SequenceState> sequences, int[] ids, int rows) {
        List<KvCache> caches = sequences.stream().map(text -> text.cache).toList();
        decoder.step(ids, weights, caches, rows, logits(rows), () -> false);
        return IntStream.range(0, ids.length).mapToObj(this::row).toList();
    }

    private ByteBuffer logits(int rows) {
        int bytes = Math.multiplyExact(rows, spec().vocabSize() * Float.BYTES);
        if (logits.capacity() < bytes) {
            logits = AlignedBuffers.allocate(bytes);
        }
        return logits.slice(0, bytes).order(logits.order());
    }

    private float[] row(int row) {
        float[] values = new float[spec().vocabSize()];
        logits.asFloatBuffer().get(row * values.length, values);
        return values;
    }

    @Override
    public void finish(SequenceState text) {
        if (text.read() == 0) {
            text.close();
        } else {
            text.cache.truncate(text.read());
            finished.keep(text, decoder.decoding().cacheBytes(text.cache.capacity()));
        }
    }

    @Override
    public void discard(SequenceState text) {
        text.close();
    }

    @Override
    public void clear() {
        finished.clear();
    }
}
