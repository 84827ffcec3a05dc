package org.steelworks.ops.run.recipe;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.ModelSource;
import org.steelworks.data.finetune.example.TemplateRule;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.ops.remote.hub.RepositoryFiles;
import org.steelworks.text.chat.ChatTemplate;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.InvalidTokenizer;

/**
 * The tokenizer and conventions of a fine-tuning run's initial model. Blocks on disk I/O.
 *
 * @param tokenizer the recipe's tokenizer folder, or else the one stored with the model
 */
public record StartingModel(ModelSource model, Path tokenizer, ModelConventions conventions) {
    /** Reads the files stored with the model's weights. */
    public static StartingModel of(ModelSource model) throws IOException {
        ModelConventions conventions = conventionsOf(model.init(), model.tokenizer());
        Path tokenizer = conventions
                .tokenizer()
                .orElseThrow(() -> new InvalidTokenizer(
                        "model.init " + model.init() + " has no tokenizer: name its folder with model.tokenizer"));
        return new StartingModel(model, tokenizer, conventions);
    }

    /**
     * Reads the conventions of a model that a recipe names, such as its start or its teacher.
     *
     * @param tokenizer the folder that replaces the model's tokenizer
     */
    public static ModelConventions conventionsOf(String model, @Nullable String tokenizer) throws IOException {
        Path configuredTokenizer = tokenizer == null ? null : Path.of(tokenizer);
        Path folder = StepName.folderOf(Path.of(model));
        boolean isRemote = HubName.ofSnapshot(folder).isPresent()
                || S3Cache.fromEnvironment().contains(folder);
        // recipes are read, and examples shown, before the weights are downloaded
        return isRemote && !RepositoryFiles.isComplete(folder, HubPart.MODEL)
                ? ModelConventions.ofFiles(folder, configuredTokenizer)
                : ModelConventions.read(folder, configuredTokenizer);
    }

    /** The model's own chat template. */
    public Optional<ChatTemplateText> template() {
        return conventions.template();
    }

    /**
     * The default of {@code data.template}.
     *
     * @param model has no {@code init} if an earlier pipeline stage will pretrain it
     */
    static String defaultTemplate(ModelSource model) {
        try {
            if (model.init() != null) {
                StartingModel start = of(model);
                return defaultTemplate(start.template(), start.tokenizer());
            }
            if (model.tokenizer() == null) {
                return ExamplesSpec.QWEN;
            }
            Path tokenizer = Path.of(model.tokenizer());
            return defaultTemplate(ChatTemplateText.in(tokenizer), tokenizer);
        } catch (IOException e) {
            // a recipe may name a tokenizer that is not there yet; the run reads the same files and reports what is
            // wrong
            return ExamplesSpec.QWEN;
        }
    }

    private static String defaultTemplate(Optional<ChatTemplateText> modelTemplate, Path tokenizer) throws IOException {
        if (modelTemplate.isPresent() || RepositoryFiles.isComplete(tokenizer, HubPart.TOKENIZER)) {
            return TemplateRule.defaultName(modelTemplate, tokenizer);
        }
        // A hub model's vocabulary is not downloaded yet, but this file lists its special tokens.
        String config = Files.readString(tokenizer.resolve("tokenizer_config.json"));
        return config.contains(ChatTemplate.START) && config.contains(ChatTemplate.END)
                ? ExamplesSpec.QWEN
                : ExamplesSpec.PLAIN;
    }
}
