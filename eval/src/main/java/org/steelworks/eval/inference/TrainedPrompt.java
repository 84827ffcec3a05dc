package org.steelworks.eval.inference;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalInt;
import org.steelworks.checkpoint.huggingface.ModelUsage;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.recipe.TemplateDefault;
import org.steelworks.data.finetune.example.TemplateRule;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.Tokenizer;

/**
 * How a model that was fine-tuned here is prompted. A run keeps this in {@code examples/prompt.json}, and an export in its
 * tokenizer's files and {@code generation_config.json}. Blocks on the disk.
 *
 * @param template the chat template of training, with its default system message
 * @param generation the starting model's generation settings; null where that model was pretrained here
 */
public record TrainedPrompt(ChatTemplateText template, ObjectNode generation) {
    private static final String EXAMPLES = "examples";
    private static final String FILE = "prompt.json";
    private static final String RECIPE = "recipe.resolved.yaml";

    /**
     * That of a model; empty where it was not fine-tuned here.
     *
     * @param given the tokenizer that the user names, or null. It leads to the run of a checkpoint that is stored elsewhere. It
     *     replaces the chat template of a Hugging Face folder, but not that of a run
     */
    public static Optional<TrainedPrompt> of(ModelFolder model, Path given) throws IOException {
        if (model.huggingFace().isPresent()) {
            Path tokenizer = given == null ? model.huggingFace().get() : given;
            if (ModelUsage.endToken(tokenizer).isEmpty()) {
                return Optional.empty();
            }
            ObjectNode generation = ModelUsage.generationOf(model.huggingFace().get());
            return ChatTemplateText.in(tokenizer).map(template -> new TrainedPrompt(template, generation));
        }
        Optional<Path> tokenizer = model.tokenizer().or(() -> Optional.ofNullable(given));
        return tokenizer.isEmpty() ? Optional.empty() : ofRun(tokenizer.get().toAbsolutePath(), true);
    }

    /**
     * That of a run, read from the run's folder only. A run without {@code prompt.json} has no generation settings there.
     *
     * @param tokenizer the run's copy
     */
    public static Optional<TrainedPrompt> insideRun(Path tokenizer) throws IOException {
        return ofRun(tokenizer, false);
    }

    /** @param tokenizer a run's copy, if there is a run around it */
    private static Optional<TrainedPrompt> ofRun(Path tokenizer, boolean readStart) throws IOException {
        Path file = tokenizer.resolveSibling(EXAMPLES).resolve(FILE);
        if (!Files.isRegularFile(file)) {
            return ofEarlierRun(tokenizer, readStart);
        }
        try {
            return Optional.of(JSON.readValue(Files.readAllBytes(file), TrainedPrompt.class));
        } catch (JsonProcessingException e) {
            throw new IOException(
                    file + " cannot be read (" + e.getOriginalMessage()
                            + "): it holds the chat template that the run was trained with; copy the file back",
                    e);
        }
    }

    /** Runs of earlier versions have no such file: their recipe names the template, and their rows name the starting model. */
    private static Optional<TrainedPrompt> ofEarlierRun(Path tokenizer, boolean readStart) throws IOException {
        Path recipe = tokenizer.resolveSibling(RECIPE);
        Path rows = tokenizer.resolveSibling(EXAMPLES).resolve("rows.json");
        if (!Files.isRegularFile(recipe) || !Files.isRegularFile(rows)) {
            return Optional.empty();
        }
        String name = new RecipeReader(config -> null)
                .fixedKeys(Files.readString(recipe), recipe.toString(), recipe.getParent())
                .values()
                .get(TemplateDefault.KEY);
        if (name == null) {
            return Optional.empty();
        }
        Path start = Path.of(JSON.readTree(rows.toFile()).path("start").asText());
        ObjectNode generation = readStart && Files.isDirectory(start) ? ModelUsage.generationOf(start) : null;
        return TemplateRule.trained(name, null, ChatTemplateText.in(tokenizer))
                .map(template -> new TrainedPrompt(template, generation));
    }

    /** Stores it in the folder of a run, which has a folder of examples. */
    public void write(Path run) throws IOException {
        new AtomicPublish(new DirectoryStore(run))
                .file(EXAMPLES, FILE, JSON.writerWithDefaultPrettyPrinter().writeValueAsBytes(this));
    }

    /** The token that ends an answer; empty if the tokenizer lacks it. */
    public OptionalInt end(Tokenizer words) throws IOException {
        return ChatPrompt.of(words, Optional.of(template)).end();
    }

    /** What an export says of it, with the tokenizer in a folder. */
    public ModelUsage usage(Path tokenizer) throws IOException {
        try (Tokenizer words = Tokenizer.open(tokenizer)) {
            int end = end(words)
                    .orElseThrow(() -> new IOException(words + " lacks the token that ends an answer in "
                            + template.where() + ": give the tokenizer that the model was trained with"));
            String token = words.decode(new int[] {end}, false);
            return new ModelUsage(new ModelUsage.Chat(template.text(), token, end), generation);
        }
    }
}
