package org.steelworks.ops.run.tokens;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.steelworks.data.shard.PackedWith;
import org.steelworks.data.shard.format.InvalidShard;

/** Checks that all sources mean the same tokens by their ids. Each refusal names both sources and the remedy. */
final class TokenAgreementRule {
    private TokenAgreementRule() {}

    /** Compares the shards with each other, with the model's size and with {@code model.tokenizer}. */
    static void checkShards(TokenSources sources) throws InvalidShard {
        int vocabSize = sources.config().spec().vocabSize();
        String config = "model.config " + sources.config().file() + " has vocab_size " + vocabSize;
        for (PackedWith set : sources.shards()) {
            boolean textFits = Stream.concat(sources.named().stream(), sources.copies().stream())
                    .anyMatch(tokenizer -> tokenizer.packed(set) && tokenizer.largestTextId() < vocabSize);
            if (set.vocabularySize() > vocabSize && !textFits) {
                throw new InvalidShard("the shards in " + set.folder() + " were packed with a tokenizer of "
                        + set.vocabularySize() + " ids, but " + config + ": "
                        + (sources.start().isEmpty()
                                ? "raise vocab_size, or pack with the model's tokenizer"
                                : "pack with the tokenizer of model.init, whose vocabulary cannot be extended"));
            }
        }
        Optional<KnownTokenizer> named = sources.named();
        for (PackedWith set : sources.shards()) {
            PackedWith first = sources.shards().get(0);
            // The size under an earlier digest lacks the tokens that only tokenizer_config.json lists.
            boolean sameDigest = set.tokenizerDigest().equals(first.tokenizerDigest());
            if (set.blockLength() != first.blockLength()
                    || (sameDigest && set.vocabularySize() != first.vocabularySize())
                    || (named.isEmpty() && !sameTokenizer(first, set, sources.copies()))) {
                throw new InvalidShard("the shards in " + set.folder() + " were packed with " + describe(set)
                        + ", those in " + first.folder() + " with " + describe(first)
                        + ": pack the sets of a run with the same tokenizer and block length; if only the tokenizer's file was saved"
                        + " again, name model.tokenizer in the recipe");
            }
        }
        if (named.isPresent()) {
            checkNamed(named.get(), sources.shards(), vocabSize, config);
        }
    }

    private static boolean sameTokenizer(PackedWith first, PackedWith second, List<KnownTokenizer> copies) {
        return first.tokenizerDigest().equals(second.tokenizerDigest())
                || copies.stream().anyMatch(copy -> copy.packed(first) && copy.packed(second));
    }

    private static String describe(PackedWith set) {
        return "blocks of " + set.blockLength() + " tokens and a tokenizer of " + set.vocabularySize() + " ids (digest "
                + set.tokenizerDigest() + ")";
    }

    private static void checkNamed(KnownTokenizer named, List<PackedWith> shards, int vocabSize, String config)
            throws InvalidShard {
        if (named.largestTextId() >= vocabSize) {
            throw new InvalidShard("model.tokenizer " + named.folder() + " has ids up to " + named.largestId()
                    + ", but " + config + ": they do not match");
        }
        for (PackedWith set : shards) {
            if (!named.packed(set)) {
                throw new InvalidShard("the shards in " + set.folder() + " were packed with another tokenizer (digest "
                        + set.tokenizerDigest() + ") than model.tokenizer " + named.folder() + " (digest "
                        + named.digest() + "): name the one they were packed with, or pack again");
            }
        }
    }

    /**
     * Compares the starting model with the shards.
     *
     * @param tokenizer the tokenizer of the shards, or null if only its digest is known
     */
    static void checkStart(TokenSources.Start start, PackedWith set, KnownTokenizer tokenizer) throws InvalidShard {
        KnownTokenizer own = start.loadedTokenizer().orElse(null);
        String conflict = "the shards in " + set.folder()
                + " were packed with another tokenizer than that of model.init " + start.path();
        String remedy = "Pack the text again with the model's tokenizer"
                + (own == null ? "" : " (steel pack --tokenizer " + own.folder() + ")")
                + ", or remove model.init to train from random weights";
        if (own != null && tokenizer != null) {
            OptionalInt id = tokenizer.firstDifference(own);
            if (id.isPresent()) {
                throw new InvalidShard(conflict + ": id " + id.getAsInt() + " is " + tokenizer.quoted(id.getAsInt())
                        + " in the shards and " + own.quoted(id.getAsInt()) + " in the model. " + remedy);
            }
        } else if (own != null && !own.packed(set)) {
            throw new InvalidShard(
                    conflict + " (digests " + set.tokenizerDigest() + " and " + own.digest() + "). " + remedy
                            + ". If the two differ only in their end or padding token, name that of the shards in model.tokenizer");
        } else if (start.tokenizer() instanceof TokenSources.StartTokenizer.DigestOnly recorded
                && !recorded.digest().equals(set.tokenizerDigest())
                && (tokenizer == null || !tokenizer.hasDigest().test(recorded.digest()))) {
            throw new InvalidShard(
                    conflict + " (digests " + set.tokenizerDigest() + " and " + recorded.digest() + "). " + remedy);
        }
    }

    /** Refuses a model that has more or fewer embedding rows than its starting weights. */
    static void checkSize(TokenSources.Start start, TokenSources.Config config) throws InvalidShard {
        if (start.spec().vocabSize() != config.spec().vocabSize()) {
            throw new InvalidShard("model.config " + config.file() + " has vocab_size "
                    + config.spec().vocabSize() + ", but model.init " + start.path() + " has "
                    + start.spec().vocabSize()
                    + ": Steelworks does not resize a vocabulary. Use the configuration and the tokenizer of model.init, or"
                    + " first resize its embeddings with resize_token_embeddings of transformers");
        }
    }
}
