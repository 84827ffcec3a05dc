package org.steelworks.ops.cli.recipe;

import java.util.Optional;

/** Warns if the end-of-document token is masked from the loss, because the model then never learns to stop. */
public final class EndTokenRule {
    private static final String HINT =
            "Set train.ignore_index: -100, which matches no token; the padding after the last document,"
                    + " less than one block, is then trained on too";

    private EndTokenRule() {}

    /** Checks a recipe whose tokenizer ends documents with {@code eosId}. */
    static Optional<Advice> ofRecipe(int ignoreIndex, int eosId) {
        return ignoreIndex != eosId
                ? Optional.empty()
                : Optional.of(new Advice(
                        "the value " + ignoreIndex
                                + " is the token at the end of each document: it never gets a loss, and"
                                + " the model will not learn to stop",
                        HINT));
    }

    /** Returns a one-line warning if shards are padded with the end-of-document token. */
    public static Optional<String> ofShards(int padId, int eosId) {
        return padId != eosId
                ? Optional.empty()
                : Optional.of("The tokenizer pads with the token at the end of each document, " + eosId
                        + ": a recipe with train.ignore_index: " + eosId
                        + " gives that end no loss, and the model will not learn to stop. " + HINT + ".");
    }
}
