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
import org.steelworks.gpu.cache.KvCache;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.plan.DecodingPlan;
import org.steelworks.gpu.tensor.DeviceTensor;

/**
 * A decoder backed by libtorch. Floating-point results depend on the batch size and the prefill chunk sizes, so both
 * are fixed for reproducibility. Device thread only.
 */
public final class TorchDecoder implements Decoder<SequenceState> {
    private final SteelDecoder decoder;
    private final DeviceVectors weights;
    private final PrefixCache<SequenceState> prefixCache;
    private ByteBuffer logits = AlignedBuffers.allocate(0);

    /** @param prefixCacheBytes the size of the prefix cache in bytes */
    public TorchDecoder(SteelDecoder decoder, DeviceVectors weights, long prefixCacheBytes) {
        this.decoder = decoder;
        this.weights = weights;
        this.prefixCache = new PrefixCache<>(decoder.mixesPositions() ? 0 : prefixCacheBytes, SequenceState::close);
    }

    @Override
    public ModelSpec spec() {
        return decoder.table().spec();
    }

    @Override
    public SequenceState open(int[] prompt, int capacity, int topLogProbs) {
        return new SequenceState(prompt, decoder.cache(capacity), topLogProbs, Chunking.of(decoder));
    }

    @Override
    public PrefillResult prefill(SequenceState sequence, Collection<SequenceState> others, BooleanSupplier cancelled) {
        // a non-causal model prefills the whole prompt in one pass, as in training
        if (!decoder.mixesPositions()) {
            reusePrefix(sequence, others);
        }
        int[] prompt = sequence.tokens();
        int from = sequence.prefilledLength();
        int end = decoder.mixesPositions() ? prompt.length : sequence.chunkEnd(from);
        // Prompts share only whole chunks and never their last one, so a snapshot moves back to the start of its chunk.
        if (from > 0 && sequence.snapshots.hasPositionIn(from, end == prompt.length ? end : end - 1)) {
            sequence.cache.snapshot();
        }
        int[] ids = Arrays.copyOfRange(prompt, from, end);
        try (DeviceTensor hiddenStates = decoder.prefill(ids, weights, sequence.cache, cancelled)) {
            List<TopLogProbs> scores = scores(sequence, hiddenStates, ids);
            if (end == prompt.length) {
                decoder.nextTokenLogits(hiddenStates, weights, logits(1), cancelled);
                // the first token has no score
                return new PrefillResult(
                        ids.length,
                        row(0),
                        Stream.concat(sequence.promptLogProbs().stream(), scores.stream())
                                .skip(1)
                                .toList());
            }
            if (sequence.topLogProbs() < 0) {
                sequence.addChunk();
            } else {
                sequence.addChunk(scores, decoder.lastPosition(hiddenStates));
            }
            return new PrefillResult(ids.length, null, List.of());
        }
    }

    private void reusePrefix(SequenceState sequence, Collection<SequenceState> others) {
        if (decoder.needsSnapshots() && sequence.prefilledLength() == 0) {
            sequence.snapshots.choose(prefixCache, others, other -> other.sharedLength(sequence));
        }
        SequenceState match =
                prefixCache.longestMatch(others, other -> other.reusableLength(sequence), sequence.prefilledLength());
        if (match != null) {
            int end = match.reusableLength(sequence);
            decoder.copyCachePrefix(match.cache, sequence.cache, end);
            sequence.copyPrefix(match, end, decoder::lastPosition);
        }
    }

    private List<TopLogProbs> scores(SequenceState sequence, DeviceTensor hiddenStates, int... ids) {
        if (sequence.topLogProbs() < 0) {
            return List.of();
        }
        DeviceTensor previousHidden = sequence.lastHiddenState();
        try (DeviceTensor placeholderHidden = previousHidden == null ? decoder.dummyHiddenState() : null) {
            return Arrays.stream(decoder.topLogProbs(
                            previousHidden == null ? placeholderHidden : previousHidden,
                            hiddenStates,
                            ids,
                            weights,
                            sequence.topLogProbs()))
                    .map(TopLogProbs::of)
                    .toList();
        }
    }

    @Override
    public List<float[]> step(List<SequenceState> sequences, int[] ids, int rows) {
        List<KvCache> caches =
                sequences.stream().map(sequence -> sequence.cache).toList();
        decoder.decodeStep(ids, weights, caches, rows, logits(rows), () -> false);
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
    public void finish(SequenceState sequence) {
        int kept = sequence.cache.reusableLength(sequence.prefilledLength());
        if (kept == 0) {
            sequence.close();
        } else {
            sequence.cache.truncate(kept);
            DecodingPlan plan = decoder.decoding();
            prefixCache.put(
                    sequence,
                    plan.cacheBytes(sequence.cache.capacity()) + sequence.cache.snapshots() * plan.snapshotBytes(kept));
        }
    }

    @Override
    public void discard(SequenceState sequence) {
        sequence.close();
    }

    @Override
    public void clear() {
        prefixCache.clear();
    }
}
