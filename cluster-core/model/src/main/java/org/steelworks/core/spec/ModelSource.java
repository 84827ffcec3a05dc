package org.steelworks.core.spec;

/**
 * A model's architecture and initial weights. Hub names are already resolved to cache paths.
 *
 * @param config the path of {@code config.json}, resolved against the recipe's folder
 * @param spec the parsed config
 * @param init the Hugging Face folder to start from, or null for seeded random initialisation
 * @param tokenizer the tokenizer folder, or null if the shard index identifies the vocabulary
 */
public record ModelSource(String config, ModelSpec spec, String init, String tokenizer) {}
