package org.steelworks.ops.cli.recipe;

import java.util.Optional;

/** Says when no end of a document is trained, so that the model never learns to stop. */
public final class EndTokenRule {
    private static final String HINT =
            "Set train.ignore_index: -100, which matches no token; the padding after the last document,"
                    + " less than one block, is then trained on too";

    private EndTokenRule() {}

    /** On a recipe whose tokenizer ends documents with {@code eosId}. */
    static Optional<Advice> ofRecipe(int ignoreIndex, int eosId) {
        return ignoreIndex != eosId
                ? Optional.empty()
                : Optional.of(new Advice(
                        "the value " + ignoreIndex
                                + " is the token at the end of each document: it never gets a loss, and"
                                + " the model will not learn to stop",
                        HINT));
    }

    /** On shards, one line; empty where they are padded with another token than the one that ends documents. */
    public static Optional<String> ofShards(int padId, int eosId) {
        return padId != eosId
                ? Optional.empty()
                : Optional.of("The tokenizer pads with the token at the end of each document, " + eosId
                        + ": a recipe with train.ignore_index: " + eosId
                        + " gives that end no loss, and the model will not learn to stop. " + HINT + ".");
    }
}
