package org.steelworks.gpu.generate;

import java.util.Collection;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.steelworks.core.spec.ModelSpec;

/**
 * A model that reads and extends sequences, with its prefix cache. One thread.
 *
 * @param <S> a sequence and its KV cache
 */
public interface Decoder<S> {
    /**
     * What a call of {@link #prefill} did.
     *
     * @param tokens that were computed
     * @param logits after the prompt; null while there is more to read
     * @param scores of each token of the prompt but the first; empty unless they were asked for
     */
    record Prefilled(int tokens, float[] logits, List<TopLogProbs> scores) {}

    ModelSpec spec();

    /**
     * A sequence that has read nothing yet. It ends with {@link #finish} or {@link #discard}.
     *
     * @param capacity the most positions that it will have
     * @param scored how many alternatives each score of the prompt has; negative for no scores
     */
    S open(int[] prompt, int capacity, int scored);

    /** Reads the next chunk of the prompt. A common prefix may be taken from the other open sequences. */
    Prefilled prefill(S sequence, Collection<S> others, BooleanSupplier cancelled);

    /**
     * Reads one token of each sequence, and returns the logits after each.
     *
     * @param rows the batch size, which is at least the number of sequences
     */
    List<float[]> step(List<S> sequences, int[] ids, int rows);

    /** Gives a sequence to the prefix cache. */
    void finish(S sequence);

    void discard(S sequence);

    /** Empties the prefix cache. */
    void clear();

    /** Reads a whole prompt. */
    default Prefilled read(int[] prompt, int scored, BooleanSupplier cancelled) {
        S sequence = open(prompt, prompt.length, scored);
        Prefilled read;
        try {
            do {
                read = prefill(sequence, List.of(), cancelled);
            } while (read.logits == null);
        } catch (RuntimeException e) {
            discard(sequence);
            throw e;
        }
        finish(sequence);
        return read;
    }
}
