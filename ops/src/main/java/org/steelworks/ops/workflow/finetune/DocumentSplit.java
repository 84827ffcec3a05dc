package org.steelworks.ops.workflow.finetune;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.steelworks.core.io.Disk;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.data.finetune.example.DataLayout;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.data.pack.PackRules;
import org.steelworks.data.pack.PackRun;
import org.steelworks.data.pack.PackSpec;
import org.steelworks.data.read.format.FieldRule;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.ops.workflow.quickstart.HeldOutText;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Splits plain documents into training and held-out shards for continued pretraining, and removes duplicates.
 *
 * @param droppedCount the number of duplicates, plus rows or files without text
 */
record DocumentSplit(Path folder, long droppedCount) {
    static final String TRAIN_SHARDS = "train-shards";
    static final String HELD_OUT_SHARDS = "held-out-shards";

    private static final int SEQUENCE_LENGTH = 256;
    private static final int SHORT_SEQUENCE_LENGTH = 64;

    /** A corpus below this size uses short sequences, so that training has enough steps. */
    private static final long SMALL_CORPUS_BYTES = 50_000;

    /** The minimum corpus size, which is about ten short sequences. */
    private static final long MIN_CORPUS_BYTES = 2_500;

    record Shards(ShardIndex train, ShardIndex heldOut) {}

    /** @param validation the user's held-out documents, or empty to hold out passages of the training text */
    static DocumentSplit write(DocumentReader reader, DataLayout layout, List<Path> validation, Path folder)
            throws IOException {
        Path documentsFile = folder.resolve("documents.tmp");
        Set<UUID> seen = new HashSet<>();
        // The held-out documents come first, so that their copies in the training text count as duplicates.
        long dropped = validation.isEmpty()
                ? 0
                : copyValidation(reader, layout, validation, seen, folder.resolve(ExampleSplit.HELD_OUT));
        dropped += copy(reader, layout, seen, documentsFile);
        if (Files.size(documentsFile) == 0 && dropped > 0 && validation.isEmpty()) {
            throw new IllegalArgumentException(
                    "the data has no examples, and none of its text can be read, for the reason"
                            + " above: name the text with --text-field, or its format with --format or --encoding");
        }
        if (Files.size(documentsFile) < MIN_CORPUS_BYTES) {
            throw new IllegalArgumentException(String.format(
                    Locale.ROOT,
                    "the data has no examples and only %,d bytes of text%s, which is too little to train on: give at least"
                            + " %,d bytes of documents, or ten questions with answers",
                    Files.size(documentsFile),
                    validation.isEmpty() ? "" : " that is not in --validation",
                    MIN_CORPUS_BYTES));
        }
        if (validation.isEmpty()) {
            HeldOutText.split(
                    List.of(documentsFile), folder.resolve(ExampleSplit.TRAIN), folder.resolve(ExampleSplit.HELD_OUT));
            Files.delete(documentsFile);
        } else {
            Disk.rename(documentsFile, folder.resolve(ExampleSplit.TRAIN));
        }
        return new DocumentSplit(folder, dropped);
    }

    private static long copyValidation(
            DocumentReader reader, DataLayout training, List<Path> validation, Set<UUID> seen, Path to)
            throws IOException {
        List<Path> files = DataLayout.validationFiles(validation);
        // A table is read by the training data's column, whatever its own few rows suggest.
        boolean sameColumn = !training.fields().isEmpty() && training.hasColumnsIn(files.get(0));
        DataLayout layout = reader.detect(
                files, sameColumn ? DataLayout.documentsIn(training.fields().get(FieldRole.PROMPT)) : Map.of(), false);
        long dropped = layout.content() == DataLayout.Content.DOCUMENTS ? copy(reader, layout, seen, to) : 0;
        if (seen.isEmpty()) {
            throw new IllegalArgumentException(
                    "--data is plain text, but --validation has no documents: give held-out text, or omit --validation");
        }
        return dropped;
    }

    /** Copies the documents that were not seen before, and returns the number of those that it left out. */
    private static long copy(DocumentReader reader, DataLayout layout, Set<UUID> seen, Path to) throws IOException {
        AtomicLong duplicates = new AtomicLong();
        try (Writer out = Files.newBufferedWriter(to)) {
            long withoutText = reader.forEach(layout, text -> {
                if (!seen.add(UUID.nameUUIDFromBytes(text.strip().getBytes(StandardCharsets.UTF_8)))) {
                    duplicates.incrementAndGet();
                    return;
                }
                try {
                    out.write(JSON.createObjectNode().put("text", text) + "\n");
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
            return withoutText + duplicates.get();
        }
    }

    /**
     * Packs both splits.
     *
     * @param userLength the sequence length that the user has set, if any
     */
    Shards pack(Path tokenizer, int contextLength, OptionalLong userLength) throws IOException {
        boolean small = Files.size(folder.resolve(ExampleSplit.TRAIN)) < SMALL_CORPUS_BYTES;
        int blockLength =
                (int) userLength.orElse(Math.min(contextLength, small ? SHORT_SEQUENCE_LENGTH : SEQUENCE_LENGTH)) + 1;
        Shards shards = packBlocks(tokenizer, blockLength);
        long trainTokens = shards.train().tokens();
        long heldOutTokens = shards.heldOut().tokens();
        int betterLength = PaddingRule.blockLength(trainTokens, heldOutTokens, blockLength);
        if (userLength.isEmpty() && betterLength != blockLength) {
            Disk.delete(folder.resolve(TRAIN_SHARDS));
            Disk.delete(folder.resolve(HELD_OUT_SHARDS));
            return packBlocks(tokenizer, betterLength);
        }
        if (PaddingRule.leavesLoneToken(trainTokens, blockLength)
                || PaddingRule.leavesLoneToken(heldOutTokens, blockLength)) {
            throw new IllegalArgumentException("sequences of " + (blockLength - 1)
                    + " tokens leave the last token of this text alone in a sequence, which then has no loss:"
                    + " give --set data.sequence_length=" + (betterLength - 1));
        }
        return shards;
    }

    /** A cluster receives only the shards' folders, and its report takes its prompts from the held-out text. */
    void addTextToHeldOutShards() throws IOException {
        Files.copy(
                folder.resolve(ExampleSplit.HELD_OUT),
                folder.resolve(HELD_OUT_SHARDS).resolve(ExampleSplit.HELD_OUT));
    }

    private Shards packBlocks(Path tokenizer, int blockLength) throws IOException {
        OptionalInt padId;
        try (Tokenizer opened = Tokenizer.open(tokenizer)) {
            padId = PaddingRule.token(opened);
        }
        ShardIndex heldOut = pack(ExampleSplit.HELD_OUT, HELD_OUT_SHARDS, tokenizer, blockLength, padId);
        return new Shards(pack(ExampleSplit.TRAIN, TRAIN_SHARDS, tokenizer, blockLength, padId), heldOut);
    }

    private ShardIndex pack(String from, String to, Path tokenizer, int blockLength, OptionalInt padId)
            throws IOException {
        PackSpec spec = new PackSpec(
                List.of(folder.resolve(from)),
                tokenizer,
                folder.resolve(to),
                blockLength,
                PackSpec.AUTO_SIZE,
                new PackRules.Corrected(FieldRule.TEXT),
                Runtime.getRuntime().availableProcessors(),
                padId);
        return PackRun.run(spec, progress -> {}).index();
    }
}
