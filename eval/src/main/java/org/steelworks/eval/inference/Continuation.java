package org.steelworks.eval.inference;

import java.util.Arrays;

/**
 * A token sequence to score, together with its context.
 *
 * @param ids the context followed by the tokens to score. All but the last token must fit the model's context length.
 * @param firstScoredIndex the index of the first token to score, at least 1
 */
public record Continuation(int[] ids, int firstScoredIndex) {
    public Continuation {
        if (firstScoredIndex < 1 || firstScoredIndex >= ids.length) {
            throw new IllegalArgumentException("cannot score from token " + firstScoredIndex + " of " + ids.length
                    + ": give a context and a continuation");
        }
    }

    /** The model's input: all tokens except the last. */
    int[] input() {
        return Arrays.copyOf(ids, ids.length - 1);
    }
}
