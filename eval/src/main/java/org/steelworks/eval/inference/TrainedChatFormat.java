package org.steelworks.eval.inference;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.steelworks.checkpoint.huggingface.InferenceDefaults;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.recipe.TemplateDefault;
import org.steelworks.data.finetune.example.TemplateRule;
import org.steelworks.text.tokens.ChatTemplateText;

/**
 * The content of a fine-tuning run's {@code examples/prompt.json}. Methods block on disk I/O.
 *
 * @param template the chat template used in training, with its default system message
 * @param generation the starting model's generation settings, or null if that model was pretrained with Steelworks
 * @param classes the fixed set of answers in the training data, or empty if they were free text
 * @param usesTools whether this or an earlier run has trained with tools. A file that does not say counts as true
 */
record TrainedChatFormat(
        ChatTemplateText template,
        ObjectNode generation,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> classes,
        Boolean usesTools) {
    private static final String EXAMPLES = "examples";
    private static final String FILE = "prompt.json";
    static final String RECIPE = "recipe.resolved.yaml";

    TrainedChatFormat {
        classes = classes == null ? List.of() : List.copyOf(classes);
        usesTools = usesTools == null || usesTools;
    }

    /**
     * Reads a run's format, or returns empty if it is no fine-tuning run.
     *
     * @param readStartingModel whether a run without the file may take the generation settings from outside its folder
     */
    static Optional<TrainedChatFormat> read(Path run, Optional<Path> tokenizer, boolean readStartingModel)
            throws IOException {
        Path file = run.resolve(EXAMPLES).resolve(FILE);
        if (!Files.isRegularFile(file)) {
            return tokenizer.isEmpty() ? Optional.empty() : ofLegacyRun(run, tokenizer.get(), readStartingModel);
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
    private static Optional<TrainedChatFormat> ofLegacyRun(Path run, Path tokenizer, boolean readStartingModel)
            throws IOException {
        Path recipe = run.resolve(RECIPE);
        Path rows = run.resolve(EXAMPLES).resolve("rows.json");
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
                : JsonNodeFactory.instance.objectNode();
        return TemplateRule.forTraining(name, null, ChatTemplateText.in(tokenizer))
                .map(template -> new TrainedChatFormat(template, generation, List.of(), true));
    }

    /** Writes {@code prompt.json} into the run's existing {@code examples} folder. */
    void write(Path run) throws IOException {
        new AtomicPublish(new DirectoryStore(run))
                .file(EXAMPLES, FILE, JSON.writerWithDefaultPrettyPrinter().writeValueAsBytes(this));
    }
}
