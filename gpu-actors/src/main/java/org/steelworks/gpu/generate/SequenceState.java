package org.steelworks.gpu.generate;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import org.steelworks.gpu.model.KvCache;
import org.steelworks.gpu.tensor.DeviceTensor;

/**
 * A text as far as the model has read it. It is read in chunks whose places depend on its length alone, so the bits of a whole chunk
 * depend on the tokens up to its end and on its own length: another text that begins alike may take it over where it has the
 * same chunk. Device thread only.
 */
final class SequenceState implements AutoCloseable {
    final KvCache cache;
    private final int[] tokens;
    private final int scored;
    private final Chunking chunking;

    private final List<TopLogProbs> scores = new ArrayList<>();
    /** Of each whole chunk the output behind its last token, kept where tokens are scored. */
    private final List<DeviceTensor> ends = new ArrayList<>();

    private int read;

    /**
     * A text that is still to be read.
     *
     * @param tokens the prompt
     * @param scored how many of the most likely tokens each score has; negative without scores
     */
    SequenceState(int[] tokens, KvCache cache, int scored, Chunking chunking) {
        this.chunking = chunking;
        this.tokens = tokens;
        this.cache = cache;
        this.scored = scored;
    }

    /** What it begins with. */
    int[] tokens() {
        return tokens;
    }

    /** How many of the most likely tokens each score has; negative without scores. */
    int scored() {
        return scored;
    }

    /** Positions read in whole chunks. */
    int read() {
        return read;
    }

    /** Where the chunk ends that begins at {@code from}. */
    int chunkEnd(int from) {
        return chunking.end(from, tokens.length);
    }

    /** Scores of the tokens read, the first one's without meaning. */
    List<TopLogProbs> scores() {
        return scores;
    }

    /** The output behind the last whole chunk, or null at the beginning. */
    DeviceTensor end() {
        return ends.isEmpty() ? null : ends.get(ends.size() - 1);
    }

    /** The next whole chunk was read. */
    void add(List<TopLogProbs> chunkScores, DeviceTensor end) {
        add();
        scores.addAll(chunkScores);
        ends.add(end);
    }

    /** The next whole chunk was read, and its tokens are not scored. */
    void add() {
        read = chunkEnd(read);
    }

    /** Positions of this text that another one can take, which has taken or read some already: those of whole chunks that both have. */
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

    /** Takes over scores and ends of another text up to a chunk's end; its positions are copied elsewhere. */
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
