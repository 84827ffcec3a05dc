package org.steelworks.ops.run.tokens;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.data.shard.PackedWith;

/**
 * Everything that says something about a run's tokens, as far as this machine can read it.
 *
 * @param shards the indexes of the training sets, and then of the validation sets
 * @param named the tokenizer that {@code model.tokenizer} names
 * @param copies the tokenizers that are stored with the shards, one for each digest
 * @param start the starting model
 */
record TokenSources(
        Config config,
        List<PackedWith> shards,
        Optional<KnownTokenizer> named,
        List<KnownTokenizer> copies,
        Optional<Start> start) {
    /**
     * The model's configuration.
     *
     * @param statedIds the keys of token ids that the file sets. The other ids in {@code spec} are the family's defaults
     */
    record Config(String file, ModelSpec spec, Set<String> statedIds) {}

    /**
     * The model of {@code model.init}, or the teacher.
     *
     * @param endIds the tokens at which it stops
     */
    record Start(String path, ModelSpec spec, StartTokenizer tokenizer, List<Integer> endIds) {
        /** Returns the model's tokenizer, if this machine can read its files. */
        Optional<KnownTokenizer> loadedTokenizer() {
            return tokenizer instanceof StartTokenizer.Loaded loaded
                    ? Optional.of(loaded.tokenizer())
                    : Optional.empty();
        }
    }

    /** What the starting model says about its tokenizer. */
    sealed interface StartTokenizer {
        record Loaded(KnownTokenizer tokenizer) implements StartTokenizer {}

        /** A checkpoint records this digest, but the tokenizer's files cannot be read. */
        record DigestOnly(String digest) implements StartTokenizer {}

        record Unknown() implements StartTokenizer {}
    }
}
