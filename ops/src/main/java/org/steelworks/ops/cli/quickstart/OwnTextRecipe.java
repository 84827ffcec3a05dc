package org.steelworks.ops.cli.quickstart;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;

/** The recipe that a quickstart on one's own text leaves behind: an ordinary one, with paths beside it. */
final class OwnTextRecipe {
    /** V of a step. */
    static final int LEAVES = 8;

    static final int BATCH = 32;
    static final long SEED = 3407;

    private static final int SHORT = 64;
    private static final int USUAL = 256;
    /** Blocks that a text should have at least, or shorter ones are taken. */
    private static final int MANY_BLOCKS = 64;

    private OwnTextRecipe() {}

    /** Tokens of a sequence for a text with so many. */
    static int sequence(long textTokens) {
        return textTokens / USUAL >= MANY_BLOCKS ? USUAL : SHORT;
    }

    /** Tokens that a tokenizer for so much text should have: as many as it can show often enough. */
    static int vocabulary(long textBytes) {
        long wanted = Math.round(2.5 * Math.sqrt(textBytes) / 100) * 100;
        return (int) Math.max(400, Math.min(16_000, wanted));
    }

    static ModelSpec model(ModelChoice.Size size, int vocabulary, int sequence) {
        return ModelSpec.builder()
                .vocabSize(vocabulary)
                .hiddenSize(size.width())
                .layers(size.layers())
                .maxPositions(Math.max(512, 2 * sequence))
                .heads(size.heads(), size.heads())
                .feedForward(FeedForwardSpec.swiGlu(size.inner()))
                .tied(true)
                .tokenIds(vocabulary - 3, vocabulary - 1)
                .build();
    }

    /** Writes {@code config.json} and {@code recipe.yaml}; returns the recipe's path. */
    static Path write(Path dir, ModelSpec model, int sequence, long steps, int workers) throws IOException {
        Files.writeString(
                dir.resolve("config.json"),
                ModelConfigReader.write(model).toPrettyString() + "\n",
                StandardCharsets.UTF_8);
        Path recipe = dir.resolve("recipe.yaml");
        Files.writeString(recipe, text(model, sequence, steps, workers), StandardCharsets.UTF_8);
        return recipe;
    }

    private static String text(ModelSpec model, int sequence, long steps, int workers) {
        // wider models want smaller steps
        double rate = 3e-3 * Math.min(1, 128.0 / model.hiddenSize());
        return String.format(
                Locale.ROOT,
                """
                # Made by steel quickstart --in. Paths are relative to this file. Change what you like, then:
                #   steel train recipe.yaml --dir another-run
                kind: pretrain
                model:
                  config: config.json
                  tokenizer: tokenizer
                data:
                  train: [{path: shards}]
                  sequence_length: %d          # shards were packed with --block %d
                train:
                  steps: %d
                  global_batch: %d
                  micro_batch: %d              # %d / %d = %d leaves: up to %d workers have work
                  optimizer: {lr: %s, grad_clip: 1.0}
                  schedule: {name: cosine, warmup_steps: %d, min_lr: %s}
                  precision: fp32
                  seed: %d
                  ignore_index: %d             # the tokenizer's padding token
                  validate_every: 0
                checkpoint: {every_steps: %d, keep: 2}
                cluster: {workers: {min: 1, max: %d}, threads_per_worker: 1}
                """,
                sequence,
                sequence + 1,
                steps,
                BATCH,
                BATCH / LEAVES,
                BATCH,
                BATCH / LEAVES,
                LEAVES,
                LEAVES,
                String.format(Locale.ROOT, "%.1e", rate),
                Math.max(5, Math.min(100, steps / 20)),
                String.format(Locale.ROOT, "%.1e", rate / 10),
                SEED,
                model.vocabSize() - 3,
                Math.max(20, steps / 10),
                workers);
    }
}
