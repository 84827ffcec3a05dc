package org.steelworks.eval.inference;

import java.util.Arrays;

/**
 * Tokens whose likelihood is wanted, with those before them.
 *
 * @param ids the context, then the tokens to score; all but the last must fit the model
 * @param first index of the first token to score, at least 1
 */
public record Continuation(int[] ids, int first) {
    public Continuation {
        if (first < 1 || first >= ids.length) {
            throw new IllegalArgumentException(
                    "cannot score from token " + first + " of " + ids.length + ": give a context and a continuation");
        }
    }

    /** The tokens that the model reads. */
    int[] input() {
        return Arrays.copyOf(ids, ids.length - 1);
    }
}
