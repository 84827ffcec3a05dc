package org.steelworks.gpu.generate;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.gpu.vector.PagedCache;
import org.steelworks.gpu.vector.VectorModel;

/**
 * A decoder backed by the CPU inference model. Any cached prefix can be reused, because results are bit-identical for
 * any batching or chunking.
 */
public final class VectorDecoder implements Decoder<VectorDecoder.Sequence> {
    /** The number of prompt tokens prefilled between two decoding steps of the other sequences. */
    private static final int PREFILL_CHUNK_TOKENS = 128;

    /** A prompt with its KV cache and prefill results. */
    public static final class Sequence {
        private final int[] prompt;
        private final int topLogProbs;
        private final PagedCache cache;
        /** The log-probabilities of the prompt tokens from index 1. */
        private final List<TopLogProbs> promptLogProbs = new ArrayList<>();
        /** The logits after the prompt, or null until prefill is complete. */
        private float[] logits;

        private Sequence(int[] prompt, int topLogProbs, PagedCache cache) {
            this.prompt = prompt;
            this.topLogProbs = topLogProbs;
            this.cache = cache;
        }

        /**
         * Returns the number of positions reusable from another sequence. The last shared position is recomputed if its
         * logits are needed.
         */
        private int reusablePrefixLength(Sequence other) {
            if (other.topLogProbs < topLogProbs) {
                return 0;
            }
            if (other.logits != null && Arrays.equals(prompt, other.prompt)) {
                return prompt.length;
            }
            int common = other.cache.commonPrefixLength(prompt);
            return topLogProbs < 0
                    ? Math.min(common, prompt.length - 1)
                    : Math.min(common - 1, other.promptLogProbs.size());
        }
    }

    private final VectorModel model;
    private final PrefixCache<Sequence> prefixCache;

    /** @param prefixCacheBytes the size of the prefix cache in bytes */
    public VectorDecoder(VectorModel model, long prefixCacheBytes) {
        this.model = model;
        this.prefixCache = new PrefixCache<>(prefixCacheBytes, sequence -> {});
    }

    @Override
    public ModelSpec spec() {
        return model.spec();
    }

    @Override
    public Sequence open(int[] prompt, int capacity, int topLogProbs) {
        return new Sequence(prompt, topLogProbs, new PagedCache(model.spec()));
    }

    @Override
    public PrefillResult prefill(Sequence sequence, Collection<Sequence> others, BooleanSupplier cancelled) {
        reusePrefix(sequence, others);
        int[] prompt = sequence.prompt;
        int from = sequence.cache.length();
        int chunkLength = Math.min(prompt.length - from, PREFILL_CHUNK_TOKENS);
        if (chunkLength > 0) {
            model.forward(
                    List.of(new VectorModel.SequenceChunk(
                            sequence.cache, Arrays.copyOfRange(prompt, from, from + chunkLength))),
                    cancelled);
            int firstLogitRow = sequence.topLogProbs < 0 ? prompt.length - 1 - from : 0;
            model.logits(firstLogitRow, chunkLength, (logits, row) -> {
                if (from + row + 1 == prompt.length) {
                    sequence.logits = logits;
                } else {
                    sequence.promptLogProbs.add(TopLogProbs.of(logits, prompt[from + row + 1], sequence.topLogProbs));
                }
            });
        }
        return new PrefillResult(
                chunkLength, sequence.logits == null ? null : sequence.logits.clone(), sequence.promptLogProbs);
    }

    private void reusePrefix(Sequence sequence, Collection<Sequence> others) {
        Sequence match = prefixCache.longestMatch(others, sequence::reusablePrefixLength, sequence.cache.length());
        if (match == null) {
            return;
        }
        int positions = sequence.reusablePrefixLength(match);
        sequence.cache.copyPrefix(match.cache, positions);
        sequence.logits = positions == sequence.prompt.length ? match.logits : null;
        sequence.promptLogProbs.clear();
        if (sequence.topLogProbs >= 0) {
            match.promptLogProbs.stream()
                    .limit(positions)
                    .forEach(score -> sequence.promptLogProbs.add(score.limit(sequence.topLogProbs)));
        }
    }

    @Override
    public List<float[]> step(List<Sequence> sequences, int[] ids, int rows) {
        List<VectorModel.SequenceChunk> parts = IntStream.range(0, ids.length)
                .mapToObj(i -> new VectorModel.SequenceChunk(sequences.get(i).cache, new int[] {ids[i]}))
                .toList();
        model.forward(parts, () -> false);
        List<float[]> results = new ArrayList<>();
        model.logits(0, ids.length, (logits, row) -> results.add(logits));
        return results;
    }

    @Override
    public void finish(Sequence sequence) {
        long logitBytes = (long) spec().vocabSize() * Float.BYTES;
        prefixCache.put(sequence, PagedCache.bytes(spec(), sequence.cache.length()) + logitBytes);
    }

    @Override
    public void discard(Sequence sequence) {}

    @Override
    public void clear() {
        prefixCache.clear();
    }
}
