package org.steelworks.gpu.generate;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import org.steelworks.gpu.model.KvCache;
import org.steelworks.gpu.tensor.DeviceTensor;

/**
 * A prompt with its KV cache and prefill progress. Chunk boundaries depend only on the prompt length. A chunk's bits
 * therefore depend only on its size and the tokens up to its end, so another prompt with the same prefix and boundaries
 * can reuse it. Device thread only.
 */
final class SequenceState implements AutoCloseable {
    final KvCache cache;
    private final int[] tokens;
    private final int scored;
    private final Chunking chunking;

    private final List<TopLogProbs> scores = new ArrayList<>();
    /** The hidden state at the last token of each completed chunk. Kept only if the prompt is scored. */
    private final List<DeviceTensor> ends = new ArrayList<>();

    private int read;

    /**
     * Creates a sequence that is not prefilled yet.
     *
     * @param tokens the prompt
     * @param scored the number of top log-probabilities per prompt token, or negative to skip scoring
     */
    SequenceState(int[] tokens, KvCache cache, int scored, Chunking chunking) {
        this.chunking = chunking;
        this.tokens = tokens;
        this.cache = cache;
        this.scored = scored;
    }

    /** The prompt. */
    int[] tokens() {
        return tokens;
    }

    /** The number of top log-probabilities per prompt token, or negative if the prompt is not scored. */
    int scored() {
        return scored;
    }

    /** The number of positions in completed chunks. */
    int read() {
        return read;
    }

    /** The end of the chunk that starts at {@code from}. */
    int chunkEnd(int from) {
        return chunking.end(from, tokens.length);
    }

    /** The log-probabilities of the prefilled tokens. The first entry is meaningless. */
    List<TopLogProbs> scores() {
        return scores;
    }

    /** The last hidden state of the latest completed chunk, or null if there is none. */
    DeviceTensor end() {
        return ends.isEmpty() ? null : ends.get(ends.size() - 1);
    }

    /** Records a completed chunk with its scores and last hidden state. */
    void add(List<TopLogProbs> chunkScores, DeviceTensor end) {
        add();
        scores.addAll(chunkScores);
        ends.add(end);
    }

    /** Records a completed chunk without scores. */
    void add() {
        read = chunkEnd(read);
    }

    /**
     * Returns the number of positions that {@code other} can reuse: those of the completed chunks common to both
     * prompts.
     */
    int shared(SequenceState other) {
        if (other.scored > scored) {
            return 0;
        }
        int most = Math.min(read, other.tokens.length - 1);
        int differs = Arrays.mismatch(tokens, 0, most, other.tokens, 0, most);
        int equal = differs < 0 ? most : differs;
        int end = 0;
        while (end < equal && chunkEnd(end) <= equal && chunkEnd(end) == other.chunkEnd(end)) {
            end = chunkEnd(end);
        }
        return end;
    }

    /**
     * Copies another sequence's scores and last hidden states up to a chunk boundary. The caller copies the KV cache.
     */
    void follow(SequenceState from, int upTo, UnaryOperator<DeviceTensor> copy) {
        while (read < upTo) {
            if (scored < 0) {
                add();
                continue;
            }
            List<TopLogProbs> taken = from.scores.subList(read, chunkEnd(read)).stream()
                    .map(score -> score.first(scored))
                    .toList();
            add(taken, copy.apply(from.ends.get(ends.size())));
        }
    }

    @Override
    public void close() {
        ends.forEach(DeviceTensor::close);
        ends.clear();
        cache.close();
    }
}
