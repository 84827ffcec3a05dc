package org.steelworks.gpu.generate;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import org.steelworks.gpu.cache.KvCache;
import org.steelworks.gpu.tensor.DeviceTensor;

/**
 * A prompt with its KV cache and prefill progress. Chunk boundaries depend only on the prompt length. A chunk's results
 * are bit-identical given its size and the tokens up to its end, so another prompt with the same prefix and boundaries
 * can reuse them. Device thread only.
 */
final class SequenceState implements AutoCloseable {
    final KvCache cache;
    final SnapshotPlan snapshots;
    private final int[] tokens;
    private final int topLogProbs;
    private final Chunking chunking;

    private final List<TopLogProbs> promptLogProbs = new ArrayList<>();
    /** The hidden state at the last token of each completed chunk. Kept only if the prompt is scored. */
    private final List<DeviceTensor> lastHiddenStates = new ArrayList<>();

    private int prefilledLength;

    /**
     * Creates a sequence that is not prefilled yet.
     *
     * @param tokens the prompt
     * @param topLogProbs the number of top log-probabilities per prompt token, or negative to skip scoring
     */
    SequenceState(int[] tokens, KvCache cache, int topLogProbs, Chunking chunking) {
        this.chunking = chunking;
        this.tokens = tokens;
        this.cache = cache;
        this.snapshots = new SnapshotPlan(tokens.length);
        this.topLogProbs = topLogProbs;
    }

    /** The prompt. */
    int[] tokens() {
        return tokens;
    }

    /** The number of top log-probabilities per prompt token, or negative if the prompt is not scored. */
    int topLogProbs() {
        return topLogProbs;
    }

    /** The number of positions in completed chunks. */
    int prefilledLength() {
        return prefilledLength;
    }

    /** The end of the chunk that starts at {@code from}. */
    int chunkEnd(int from) {
        return chunking.end(from, tokens.length);
    }

    /** The log-probabilities of the prefilled tokens. The first entry is meaningless. */
    List<TopLogProbs> promptLogProbs() {
        return promptLogProbs;
    }

    /** The last hidden state of the latest completed chunk, or null if there is none. */
    DeviceTensor lastHiddenState() {
        return lastHiddenStates.isEmpty() ? null : lastHiddenStates.get(lastHiddenStates.size() - 1);
    }

    /** Records a completed chunk with its scores and last hidden state. */
    void addChunk(List<TopLogProbs> chunkScores, DeviceTensor lastHiddenState) {
        addChunk();
        promptLogProbs.addAll(chunkScores);
        lastHiddenStates.add(lastHiddenState);
    }

    /** Records a completed chunk without scores. */
    void addChunk() {
        prefilledLength = chunkEnd(prefilledLength);
    }

    /**
     * Returns the number of positions that {@code other} can reuse: those of the completed chunks common to both
     * prompts.
     */
    int sharedLength(SequenceState other) {
        if (other.topLogProbs > topLogProbs) {
            return 0;
        }
        int limit = Math.min(prefilledLength, other.tokens.length - 1);
        int mismatch = Arrays.mismatch(tokens, 0, limit, other.tokens, 0, limit);
        int commonLength = mismatch < 0 ? limit : mismatch;
        int sharedEnd = 0;
        while (sharedEnd < commonLength
                && chunkEnd(sharedEnd) <= commonLength
                && chunkEnd(sharedEnd) == other.chunkEnd(sharedEnd)) {
            sharedEnd = chunkEnd(sharedEnd);
        }
        return sharedEnd;
    }

    /** Like {@link #sharedLength}, but only up to a position to which the cache can return. */
    int reusableLength(SequenceState other) {
        return cache.reusableLength(sharedLength(other));
    }

    /**
     * Copies another sequence's scores and last hidden states up to a chunk boundary. The caller copies the KV cache.
     */
    void copyPrefix(SequenceState from, int upTo, UnaryOperator<DeviceTensor> copy) {
        while (prefilledLength < upTo) {
            if (topLogProbs < 0) {
                addChunk();
                continue;
            }
            List<TopLogProbs> copied = from.promptLogProbs.subList(prefilledLength, chunkEnd(prefilledLength)).stream()
                    .map(score -> score.limit(topLogProbs))
                    .toList();
            addChunk(copied, copy.apply(from.lastHiddenStates.get(lastHiddenStates.size())));
        }
    }

    @Override
    public void close() {
        lastHiddenStates.forEach(DeviceTensor::close);
        lastHiddenStates.clear();
        cache.close();
    }
}
