package org.steelworks.ops.cli.recipe;

import java.util.Optional;

/** Explains what happens if the end-of-document token is also the padding, or is masked from the loss. */
public final class EndTokenRule {
    private EndTokenRule() {}

    /** Checks a recipe whose shards have no index, and whose tokenizer ends documents with {@code eosId}. */
    static Optional<Advice> ofRecipe(int ignoreIndex, int eosId) {
        return ignoreIndex != eosId
                ? Optional.empty()
                : Optional.of(new Advice(
                        "the value " + ignoreIndex
                                + " is the token at the end of each document: it never gets a loss, and"
                                + " the model will not learn to stop",
                        "Set train.ignore_index: -100, which matches no token; the padding after the last document,"
                                + " less than one block, is then trained on too"));
    }

    /** Returns a one-line note if shards are padded with the end-of-document token. */
    public static Optional<String> ofShards(int padId, int eosId) {
        return padId != eosId
                ? Optional.empty()
                : Optional.of("The tokenizer pads with the token at the end of each document, " + eosId
                        + ". Runs therefore ignore no token, and also score the padding of the last block.");
    }
}
