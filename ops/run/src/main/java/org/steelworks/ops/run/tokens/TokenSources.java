package org.steelworks.ops.run.tokens;

import java.util.List;
import java.util.Set;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.data.shard.PackedWith;

/**
 * Everything that says something about a run's tokens, as far as this machine can read it.
 *
 * @param shards the indexes of the training sets, and then of the validation sets
 * @param named the tokenizer that {@code model.tokenizer} names, or null
 * @param copies the tokenizers that are stored with the shards, one for each digest
 * @param start the starting model, or null
 */
record TokenSources(
        Config config, List<PackedWith> shards, KnownTokenizer named, List<KnownTokenizer> copies, Start start) {
    /**
     * The model's configuration.
     *
     * @param statedIds the keys of token ids that the file sets. The other ids in {@code spec} are the family's defaults
     */
    record Config(String file, ModelSpec spec, Set<String> statedIds) {}

    /**
     * The model of {@code model.init}.
     *
     * @param tokenizer null if it has none
     * @param tokenizerDigest the digest that a checkpoint records, or null
     * @param endIds the tokens at which it stops
     */
    record Start(String path, ModelSpec spec, KnownTokenizer tokenizer, String tokenizerDigest, List<Integer> endIds) {}
}
