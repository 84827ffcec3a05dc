package org.steelworks.gpu.generate;

import java.util.Collection;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.steelworks.core.spec.ModelSpec;

/**
 * Prefills and decodes sequences with a model and its prefix cache. Not thread-safe.
 *
 * @param <S> a sequence and its KV cache
 */
public interface Decoder<S> {
    /**
     * The result of one {@link #prefill} call.
     *
     * @param tokens the number of tokens computed
     * @param logits the next-token logits, or null if the prompt is not fully prefilled yet
     * @param promptLogProbs the log-probabilities of each prompt token except the first, or empty if not requested
     */
    record PrefillResult(int tokens, float[] logits, List<TopLogProbs> promptLogProbs) {}

    ModelSpec spec();

    /**
     * Creates a sequence with an empty KV cache. Release it with {@link #finish} or {@link #discard}.
     *
     * @param capacity the maximum number of positions
     * @param topLogProbs the number of top log-probabilities per prompt token, or negative to skip scoring the prompt
     */
    S open(int[] prompt, int capacity, int topLogProbs);

    /** Prefills the next chunk of the prompt. It may reuse a prefix shared with one of the other active sequences. */
    PrefillResult prefill(S sequence, Collection<S> others, BooleanSupplier cancelled);

    /**
     * Feeds one token to each sequence and returns the next-token logits of each.
     *
     * @param batchSize the batch size, which is at least the number of sequences
     */
    List<float[]> step(List<S> sequences, int[] ids, int batchSize);

    /** Gives a sequence to the prefix cache. */
    void finish(S sequence);

    void discard(S sequence);

    /** Empties the prefix cache. */
    void clear();

    /**
     * Prefills a prompt, feeds the tokens that {@code choose} returns for the logits, and releases the sequence to the
     * prefix cache. It ends with an empty choice, or at the capacity.
     */
    default void follow(int[] prompt, int capacity, Function<float[], OptionalInt> choose) {
        S sequence = open(prompt, capacity, -1);
        try {
            float[] logits = null;
            while (logits == null) {
                logits = prefill(sequence, List.of(), () -> false).logits;
            }
            OptionalInt next = choose.apply(logits);
            for (int length = prompt.length; length < capacity && next.isPresent(); length++) {
                next = choose.apply(
                        step(List.of(sequence), new int[] {next.getAsInt()}, 1).get(0));
            }
        } catch (RuntimeException e) {
            discard(sequence);
            throw e;
        }
        finish(sequence);
    }

    /** Prefills a whole prompt and then releases its sequence to the prefix cache. */
    default PrefillResult prefillAll(int[] prompt, int topLogProbs, BooleanSupplier cancelled) {
        S sequence = open(prompt, prompt.length, topLogProbs);
        PrefillResult result;
        try {
            do {
                result = prefill(sequence, List.of(), cancelled);
            } while (result.logits == null);
        } catch (RuntimeException e) {
            discard(sequence);
            throw e;
        }
        finish(sequence);
        return result;
    }
}
