package org.steelworks.data.pack;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.steelworks.data.read.format.FieldRule;
import org.steelworks.data.read.input.CorpusOptions;
import org.steelworks.data.shard.foreign.IdType;

/**
 * The configuration of a packing job.
 *
 * @param inputs text files or token files, and folders that are read recursively
 * @param tokenizer the tokenizer's folder
 * @param out the output folder, which must not contain shards yet
 * @param blockLength the number of tokens per block: the sequence length plus one
 * @param blocksPerShard the number of blocks per shard. {@link #AUTO_SIZE} selects {@value #DEFAULT_BLOCKS}, or fewer if all text
 *     fits in one shard. Under Steel-LLM's rules it selects {@value #STEEL_LLM_BLOCKS}.
 * @param rules how rows become documents and how bad rows are handled
 * @param parallelism the number of threads that parse and tokenize, which does not affect the result
 * @param padId the padding token, or empty for the tokenizer's own
 * @param options how text files are read
 * @param tokenType the type of the ids in token files without a header
 * @param endToken the text or id of the special token that replaces the tokenizer's end token
 * @param part the documents to pack
 * @param addsBos whether text begins with the tokenizer's prompt prefix. Steel-LLM's rules never add it
 */
public record PackSpec(
        List<Path> inputs,
        Path tokenizer,
        Path out,
        int blockLength,
        int blocksPerShard,
        PackRules rules,
        int parallelism,
        OptionalInt padId,
        CorpusOptions options,
        Optional<IdType> tokenType,
        Optional<String> endToken,
        DocumentPart part,
        boolean addsBos) {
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

    /** Reads the inputs with the default options. */
    public PackSpec(
            List<Path> inputs,
            Path tokenizer,
            Path out,
            int blockLength,
            int blocksPerShard,
            PackRules rules,
            int parallelism,
            OptionalInt padId) {
        this(
                inputs,
                tokenizer,
                out,
                blockLength,
                blocksPerShard,
                rules,
                parallelism,
                padId,
                CorpusOptions.DEFAULT,
                Optional.empty(),
                Optional.empty(),
                DocumentPart.ALL,
                true);
    }

    /** The command-line options for reading the inputs that differ from their defaults. */
    public List<String> inputArguments() {
        return Stream.concat(
                        options.arguments().stream(),
                        Stream.of(
                                        tokenType.map(type -> "--token-type " + type.key()),
                                        endToken.map(token -> "--end-token " + token),
                                        part.argument())
                                .flatMap(Optional::stream))
                .toList();
    }

    /** Steel-LLM's rules and data sets fix how the inputs are read. */
    void requireNoInputOptions() {
        if (!inputArguments().isEmpty()) {
            throw new IllegalArgumentException(inputArguments().get(0) + " does not work with "
                    + (rules instanceof PackRules.Original ? "--compat" : "this --set")
                    + ", which reads Steel-LLM's JSON lines: omit one of them");
        }
    }

    /** Refuses an option that applies to none of the inputs. */
    void requireOptionsFit(boolean hasBinaryTokens, boolean hasOtherFiles) {
        if (tokenType.isPresent() && !hasBinaryTokens) {
            throw new IllegalArgumentException("--token-type is for uncompressed files of token ids without a header,"
                    + " but --in has none: omit the option, or name such a file");
        }
        if (!hasOtherFiles && (!options.arguments().isEmpty() || rules.fields() != FieldRule.TEXT)) {
            throw new IllegalArgumentException(
                    options.arguments().stream().findFirst().orElse("--set")
                            + " is for text, but --in has only binary token files: omit the option");
        }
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
