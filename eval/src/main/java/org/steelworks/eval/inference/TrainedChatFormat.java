package org.steelworks.eval.inference;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.steelworks.checkpoint.huggingface.InferenceDefaults;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.recipe.TemplateDefault;
import org.steelworks.data.finetune.example.TemplateRule;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.Tokenizer;

/**
 * The prompt format of a model fine-tuned with Steelworks. A run stores it in {@code examples/prompt.json}. An export
 * stores it in the tokenizer files and {@code generation_config.json}. Methods block on disk I/O.
 *
 * @param template the chat template used in training, with its default system message
 * @param generation the starting model's generation settings, or null if that model was pretrained with Steelworks
 * @param classes the fixed set of answers in the training data, or empty if they were free text
 */
public record TrainedChatFormat(
        ChatTemplateText template,
        ObjectNode generation,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> classes) {
    private static final String EXAMPLES = "examples";
    private static final String FILE = "prompt.json";
    private static final String RECIPE = "recipe.resolved.yaml";

    public TrainedChatFormat {
        classes = classes == null ? List.of() : List.copyOf(classes);
    }

    /** Creates a format without classes. */
    public TrainedChatFormat(ChatTemplateText template, ObjectNode generation) {
        this(template, generation, List.of());
    }

    /**
     * Reads a model's prompt format, or returns empty if the model was not fine-tuned with Steelworks.
     *
     * @param tokenizerOverride the tokenizer folder specified by the user, or null. It locates the run of a checkpoint that is
     *     stored elsewhere. It overrides the chat template of a Hugging Face folder, but not that of a run.
     */
    public static Optional<TrainedChatFormat> of(ModelFolder model, Path tokenizerOverride) throws IOException {
        if (model.huggingFaceDir().isPresent()) {
            Path tokenizer = tokenizerOverride == null ? model.huggingFaceDir().get() : tokenizerOverride;
            if (InferenceDefaults.endToken(tokenizer).isEmpty()) {
                return Optional.empty();
            }
            ObjectNode generation = InferenceDefaults.readGenerationConfig(
                    model.huggingFaceDir().get());
            List<String> classes =
                    InferenceDefaults.classes(model.huggingFaceDir().get());
            return ChatTemplateText.in(tokenizer).map(template -> new TrainedChatFormat(template, generation, classes));
        }
        Optional<Path> tokenizer = model.tokenizer().or(() -> Optional.ofNullable(tokenizerOverride));
        return tokenizer.isEmpty() ? Optional.empty() : ofRun(tokenizer.get().toAbsolutePath(), true);
    }

    /**
     * Reads a run's prompt format without accessing anything outside the run's folder. If the run has no
     * {@code prompt.json}, the result has no generation settings.
     *
     * @param tokenizer the run's copy of the tokenizer
     */
    public static Optional<TrainedChatFormat> insideRun(Path tokenizer) throws IOException {
        return ofRun(tokenizer, false);
    }

    /** @param tokenizer a tokenizer folder that may be inside a run's folder */
    private static Optional<TrainedChatFormat> ofRun(Path tokenizer, boolean readStartingModel) throws IOException {
        Path file = tokenizer.resolveSibling(EXAMPLES).resolve(FILE);
        if (!Files.isRegularFile(file)) {
            return ofLegacyRun(tokenizer, readStartingModel);
        }
        try {
            return Optional.of(JSON.readValue(Files.readAllBytes(file), TrainedChatFormat.class));
        } catch (JsonProcessingException e) {
            throw new IOException(
                    file + " cannot be read (" + e.getOriginalMessage()
                            + "): it holds the chat template that the run was trained with; copy the file back",
                    e);
        }
    }

    /**
     * Handles runs from earlier versions, which have no {@code prompt.json}. Their recipe names the template, and
     * {@code rows.json} names the starting model.
     */
    private static Optional<TrainedChatFormat> ofLegacyRun(Path tokenizer, boolean readStartingModel)
            throws IOException {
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
        Path startingModel = Path.of(JSON.readTree(rows.toFile()).path("start").asText());
        ObjectNode generation = readStartingModel && Files.isDirectory(startingModel)
                ? InferenceDefaults.readGenerationConfig(startingModel)
                : null;
        return TemplateRule.forTraining(name, null, ChatTemplateText.in(tokenizer))
                .map(template -> new TrainedChatFormat(template, generation));
    }

    /** Writes {@code prompt.json} into the run's existing {@code examples} folder. */
    public void write(Path run) throws IOException {
        new AtomicPublish(new DirectoryStore(run))
                .file(EXAMPLES, FILE, JSON.writerWithDefaultPrettyPrinter().writeValueAsBytes(this));
    }

    /** The token that ends an answer; empty if the tokenizer lacks it. */
    public OptionalInt endToken(Tokenizer loadedTokenizer) throws IOException {
        return ChatPrompt.of(loadedTokenizer, Optional.of(template)).endToken();
    }

    /** Returns the chat and generation settings for an export, using the tokenizer in the given folder. */
    public InferenceDefaults usage(Path tokenizer) throws IOException {
        try (Tokenizer loadedTokenizer = Tokenizer.open(tokenizer)) {
            int endToken = endToken(loadedTokenizer)
                    .orElseThrow(() -> new IOException(loadedTokenizer + " lacks the token that ends an answer in "
                            + template.where() + ": give the tokenizer that the model was trained with"));
            String token = loadedTokenizer.decode(new int[] {endToken}, false);
            return new InferenceDefaults(
                    new InferenceDefaults.Chat(template.text(), token, endToken, classes), generation);
        }
    }
}
