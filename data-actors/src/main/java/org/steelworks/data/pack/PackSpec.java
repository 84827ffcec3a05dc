package org.steelworks.data.pack;

import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;

/**
 * The configuration of a packing job.
 *
 * @param inputs JSONL files (plain, {@code .gz} or {@code .zst}), and folders that are read recursively
 * @param tokenizer the tokenizer's folder
 * @param out the output folder, which must not contain shards yet
 * @param blockLength the number of tokens per block: the sequence length plus one
 * @param blocksPerShard the number of blocks per shard. {@link #AUTO_SIZE} selects {@value #DEFAULT_BLOCKS}, or fewer if all text
 *     fits in one shard. Under Steel-LLM's rules it selects {@value #STEEL_LLM_BLOCKS}.
 * @param rules how rows become documents and how bad rows are handled
 * @param parallelism the number of threads that parse and tokenize, which does not affect the result
 * @param padId the padding token, or empty for the tokenizer's own
 */
public record PackSpec(
        List<Path> inputs,
        Path tokenizer,
        Path out,
        int blockLength,
        int blocksPerShard,
        PackRules rules,
        int parallelism,
        OptionalInt padId) {
    /** Chooses the shard size automatically. */
    public static final int AUTO_SIZE = 0;

    static final int DEFAULT_BLOCKS = 16_384;
    static final int STEEL_LLM_BLOCKS = 204_800;

    public PackSpec {
        inputs = List.copyOf(inputs);
        if (inputs.isEmpty()) {
            throw new IllegalArgumentException("nothing to pack: name at least one jsonl file or folder with --in");
        }
        if (blockLength < 2) {
            throw new IllegalArgumentException("--block " + blockLength
                    + ": a block has at least 2 tokens, one to predict from and one to predict");
        }
        if (blocksPerShard < 0) {
            throw new IllegalArgumentException(
                    "--blocks-per-shard " + blocksPerShard + ": a shard has at least one block");
        }
        if (parallelism < 1) {
            throw new IllegalArgumentException("at least one encoding thread is needed, got " + parallelism);
        }
    }

    /** Pads with the tokenizer's own token. */
    public PackSpec(
            List<Path> inputs,
            Path tokenizer,
            Path out,
            int blockLength,
            int blocksPerShard,
            PackRules rules,
            int parallelism) {
        this(inputs, tokenizer, out, blockLength, blocksPerShard, rules, parallelism, OptionalInt.empty());
    }

    /** Tokens of a full shard. */
    long shardTokens() {
        int defaultBlocks = rules instanceof PackRules.Original ? STEEL_LLM_BLOCKS : DEFAULT_BLOCKS;
        return (long) blockLength * (blocksPerShard == AUTO_SIZE ? defaultBlocks : blocksPerShard);
    }

    /** Returns whether the shard is shrunk to fit if all the text fits in a single shard. */
    boolean shrinksSingleShard() {
        return blocksPerShard == AUTO_SIZE && rules instanceof PackRules.Corrected;
    }
}
