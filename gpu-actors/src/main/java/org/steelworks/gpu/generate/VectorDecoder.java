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
 * A decoder backed by the CPU inference model. Results are bit-identical for any batching or chunking, so a prompt can
 * reuse any prefix that a cache still has. Layers that forget have it only at a {@linkplain SnapshotPlan snapshot}.
 */
public final class VectorDecoder implements Decoder<VectorDecoder.Sequence> {
    /** A prompt with its KV cache and prefill results. */
    public static final class Sequence {
        private final int[] prompt;
        private final int topLogProbs;
        private final PagedCache cache;
        private final SnapshotPlan snapshots;
        /** The log-probabilities of the prompt tokens from index 1. */
        private final List<TopLogProbs> promptLogProbs = new ArrayList<>();
        /** The logits after the prompt, or null until prefill is complete. */
        private float[] logits;

        private Sequence(int[] prompt, int topLogProbs, PagedCache cache) {
            this.prompt = prompt;
            this.topLogProbs = topLogProbs;
            this.cache = cache;
            this.snapshots = new SnapshotPlan(prompt.length);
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
                return other.cache.reusableLength(prompt.length);
            }
            int usable = usableLength(other.cache.commonPrefixLength(prompt));
            return other.cache.reusableLength(topLogProbs < 0 ? usable : Math.min(usable, other.promptLogProbs.size()));
        }

        /** The part of a common prefix whose logits this sequence does not need. */
        private int usableLength(int common) {
            return topLogProbs < 0 ? Math.min(common, prompt.length - 1) : common - 1;
        }

        /** The position at which this prompt leaves another sequence, computed or not. 0 for an equal prompt. */
        private int branchFrom(Sequence other) {
            int mismatch = Arrays.mismatch(prompt, other.prompt);
            return mismatch < 0 ? 0 : usableLength(Math.max(mismatch, other.cache.commonPrefixLength(prompt)));
        }
    }

    private final VectorModel model;
    private final PrefixCache<Sequence> prefixCache;

    /** @param prefixCacheBytes the size of the prefix cache in bytes */
    public VectorDecoder(VectorModel model, long prefixCacheBytes) {
        this.model = model;
        this.prefixCache = new PrefixCache<>(prefixCacheBytes, sequence -> {});
    }

    /** The most bytes that the cache of a sequence with this many positions takes, with its snapshots. */
    public static long cacheBytes(ModelSpec spec, int positions) {
        return PagedCache.bytes(spec, positions, SnapshotPlan.MAX_SNAPSHOTS);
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
        if (sequence.cache.forgets() && sequence.cache.length() == 0) {
            sequence.snapshots.choose(prefixCache, others, sequence::branchFrom);
        }
        reusePrefix(sequence, others);
        int[] prompt = sequence.prompt;
        int from = sequence.cache.length();
        int chunkLength = sequence.cache.chunkEnd(prompt.length, sequence.snapshots.positions()) - from;
        if (chunkLength > 0) {
            int firstLogitRow = sequence.topLogProbs < 0 ? prompt.length - 1 - from : 0;
            model.forward(
                    List.of(new VectorModel.SequenceChunk(
                            sequence.cache, Arrays.copyOfRange(prompt, from, from + chunkLength), firstLogitRow)),
                    cancelled);
            snapshotIfReached(sequence, from + 1);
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

    /** Takes a snapshot if one of its positions is between {@code first} and the cache's length, inclusive. */
    private void snapshotIfReached(Sequence sequence, int first) {
        if (sequence.snapshots.hasPositionIn(first, sequence.cache.length())) {
            sequence.cache.snapshot();
        }
    }

    private void reusePrefix(Sequence sequence, Collection<Sequence> others) {
        Sequence match = prefixCache.longestMatch(others, sequence::reusablePrefixLength, sequence.cache.length());
        if (match == null) {
            return;
        }
        int positions = sequence.reusablePrefixLength(match);
        sequence.cache.copyPrefix(match.cache, positions);
        sequence.snapshots.onReuse(positions);
        snapshotIfReached(sequence, positions);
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
        prefixCache.put(sequence, sequence.cache.bytes() + logitBytes);
    }

    @Override
    public void discard(Sequence sequence) {}

    @Override
    public void clear() {
        prefixCache.clear();
    }
}
