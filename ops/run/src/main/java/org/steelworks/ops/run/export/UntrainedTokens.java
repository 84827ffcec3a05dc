package org.steelworks.ops.run.export;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.ops.run.recipe.SettingsRule;
import org.steelworks.text.tokens.TokenizerExtension;

/**
 * The tokens that {@code steel export --add-tokens} has added, while their embeddings are as it wrote them. The
 * tokenizer's configuration has a digest of those rows in bf16. The record therefore holds after LoRA and a change of
 * dtype, and lapses by itself with full training. Methods block on disk I/O.
 */
public record UntrainedTokens(int firstId, int count) {
    /** The key in {@code tokenizer_config.json}. */
    static final String KEY = "steelworks_added_tokens";

    private static final String FIRST_ID = "first_id";
    private static final String COUNT = "count";
    private static final String DIGEST = "embedding_digest";

    /** Whether a tokenizer has added tokens at all. Only then do the other methods need the model's weights. */
    public static boolean areRecordedIn(Path tokenizer) throws IOException {
        return recorded(tokenizer).isObject();
    }

    /** Checks the starting model of a recipe. Empty also if its weights are not on this machine. */
    public static Optional<UntrainedTokens> of(RunSpec.Training run) {
        if (run.model().init() == null) {
            return Optional.empty();
        }
        Path init = StepName.folderOf(Path.of(run.model().init()));
        Path tokenizer =
                run.model().tokenizer() == null ? init : Path.of(run.model().tokenizer());
        try {
            if (!areRecordedIn(tokenizer)) {
                return Optional.empty();
            }
            try (ModelFolder model = ModelFolder.open(init)) {
                return find(model, tokenizer);
            }
        } catch (IOException | FormatException e) {
            // The run reports the files that it cannot read.
            return Optional.empty();
        }
    }

    /** Returns the warning for a recipe that trains an adapter on a model with such tokens. */
    public static Optional<SettingsRule.Warning> warning(RunSpec.Training run) {
        return run.model().spec().hasLora() ? of(run).map(UntrainedTokens::warning) : Optional.empty();
    }

    private SettingsRule.Warning warning() {
        return new SettingsRule.Warning(
                "lora.rank",
                "a LoRA adapter cannot train the rows of the starting model's " + count + " added "
                        + (count == 1 ? "token" : "tokens")
                        + ", because it changes neither the embedding nor the output layer",
                "Train all weights, with --full in steel finetune or lora.rank 0 in a recipe.");
    }

    static Optional<UntrainedTokens> find(ModelFolder model, Path tokenizer) throws IOException {
        JsonNode recorded = recorded(tokenizer);
        int first = recorded.path(FIRST_ID).asInt(-1);
        int count = recorded.path(COUNT).asInt();
        if (first < 0 || count < 1 || count > model.spec().vocabSize() - first) {
            return Optional.empty();
        }
        UntrainedTokens tokens = new UntrainedTokens(first, count);
        return tokens.digest(model.spec(), model.source())
                        .equals(recorded.path(DIGEST).asText())
                ? Optional.of(tokens)
                : Optional.empty();
    }

    private static JsonNode recorded(Path tokenizer) throws IOException {
        Path file = tokenizer.resolve(TokenizerExtension.CONFIG);
        return Files.isRegularFile(file) ? JSON.readTree(file.toFile()).path(KEY) : JSON.missingNode();
    }

    /** The value of {@link #KEY} for a model with these rows. */
    JsonNode toJson(ModelSpec spec, WeightSource weights) throws IOException {
        return JSON.createObjectNode().put(FIRST_ID, firstId).put(COUNT, count).put(DIGEST, digest(spec, weights));
    }

    private String digest(ModelSpec spec, WeightSource weights) throws IOException {
        Parameter embedding = ParameterTable.of(spec).parameters().get(0);
        ByteBuffer row = ByteBuffer.allocate(spec.hiddenSize() * Short.BYTES);
        DigestStream stream = new DigestStream();
        for (long id = firstId; id < firstId + count; id++) {
            weights.readBf16(embedding, id * spec.hiddenSize(), row.clear());
            stream.put(row.rewind());
        }
        return stream.digest().hex();
    }
}
