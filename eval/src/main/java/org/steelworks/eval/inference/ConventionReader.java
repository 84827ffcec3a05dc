package org.steelworks.eval.inference;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.InferenceDefaults;
import org.steelworks.checkpoint.huggingface.InitialModelOrigin;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.checkpoint.huggingface.ModelKind;
import org.steelworks.core.hub.HubCache;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.eval.inference.ModelConventions.Format;
import org.steelworks.eval.inference.ModelConventions.Settings;
import org.steelworks.text.tokens.ChatTemplateText;

/** Finds the {@link ModelConventions} in each form in which a model is stored. Blocks on disk I/O. */
final class ConventionReader {
    private ConventionReader() {}

    static ModelConventions read(Path model, Path tokenizer) throws IOException {
        // All steps of a run have the same conventions.
        try (ModelFolder folder = ModelFolder.openMetadata(StepName.folderOf(model))) {
            return of(folder, tokenizer);
        } catch (NoSuchFileException e) {
            Path run = StepName.folderOf(model);
            if (StepName.of(model).isEmpty() || !Files.isRegularFile(run.resolve(TrainedChatFormat.RECIPE))) {
                throw e;
            }
            // A step can be replayed without a checkpoint in the run's folder.
            return ofRun(run, Optional.ofNullable(tokenizer).or(() -> tokenizerOf(run)), Optional.empty(), true);
        }
    }

    static ModelConventions of(ModelFolder model, Path override) throws IOException {
        Optional<Path> tokenizer = Optional.ofNullable(override).or(model::tokenizer);
        if (model.huggingFaceDir().isPresent()) {
            return ofFolder(model.huggingFaceDir().get(), tokenizer, Optional.of(model.spec()));
        }
        Optional<Path> run = model.tokenizer()
                .or(() -> tokenizer)
                .map(folder -> folder.toAbsolutePath().getParent());
        return run.isEmpty()
                ? untrained(model.spec(), override)
                : ofRun(run.get(), tokenizer, Optional.of(model.spec()), true);
    }

    static ModelConventions ofFiles(Path folder, Path override) throws IOException {
        boolean isConfigured = ModelKind.of(folder) == ModelKind.CONFIGURED;
        return ofFolder(
                folder,
                Optional.of(override == null ? folder : override),
                isConfigured ? Optional.of(ModelImport.readSpec(folder)) : Optional.empty());
    }

    static ModelConventions insideRun(Path run, ModelSpec spec) throws IOException {
        return ofRun(run, tokenizerOf(run), Optional.of(spec), false);
    }

    static ModelConventions ofTokenizer(Path folder) throws IOException {
        return folder.endsWith(ModelFolder.TOKENIZER)
                ? ofRun(folder.toAbsolutePath().getParent(), Optional.of(folder), Optional.empty(), false)
                : ofFolder(folder, Optional.of(folder), Optional.empty());
    }

    private static Optional<Path> tokenizerOf(Path run) {
        return Optional.of(run.resolve(ModelFolder.TOKENIZER)).filter(ModelFolder::hasTokenizer);
    }

    static ModelConventions untrained(ModelSpec spec, Path override) throws IOException {
        Optional<Path> tokenizer = Optional.ofNullable(override);
        return new ModelConventions(
                tokenizer,
                new Format(templateIn(tokenizer), false, List.of(), false),
                new Settings(Optional.of(spec), Optional.empty(), true));
    }

    private static ModelConventions ofFolder(Path folder, Optional<Path> tokenizer, Optional<ModelSpec> spec)
            throws IOException {
        Optional<ChatTemplateText> template = templateIn(tokenizer);
        boolean isFineTuned = template.isPresent()
                && InferenceDefaults.endToken(tokenizer.orElseThrow()).isPresent();
        return new ModelConventions(
                tokenizer,
                new Format(template, isFineTuned, isFineTuned ? InferenceDefaults.classes(folder) : List.of(), false),
                new Settings(spec, Optional.of(InferenceDefaults.readGenerationConfig(folder)), false));
    }

    /** @param followsPaths whether a starting model outside the run's folder may be read */
    private static ModelConventions ofRun(
            Path run, Optional<Path> tokenizer, Optional<ModelSpec> spec, boolean followsPaths) throws IOException {
        Optional<TrainedChatFormat> trained = TrainedChatFormat.read(run, tokenizer, followsPaths);
        if (trained.isPresent()) {
            return new ModelConventions(
                    tokenizer,
                    new Format(
                            Optional.of(trained.get().template()),
                            true,
                            trained.get().classes(),
                            trained.get().usesTools()),
                    new Settings(spec, Optional.ofNullable(trained.get().generation()), true));
        }
        return new ModelConventions(
                tokenizer,
                new Format(templateIn(tokenizer), false, List.of(), false),
                new Settings(
                        spec,
                        settingsOfStart(run, followsPaths)
                                .map(start -> spec.filter(ModelSpec::hasRecordedIds)
                                        .map(ids -> InferenceDefaults.withTokenIds(start, ids))
                                        .orElse(start)),
                        true));
    }

    /**
     * Returns the generation settings of the model that a pretraining run continues, which has none if it is gone.
     * Returns empty if the run began with random weights.
     */
    private static Optional<ObjectNode> settingsOfStart(Path run, boolean followsPaths) throws IOException {
        String init = startOf(run);
        Path copy = run.resolve(AdaptedModel.INITIAL_MODEL_FOLDER);
        if (Files.isDirectory(copy)
                && (!init.isEmpty() || InitialModelOrigin.of(copy).isPresent())) {
            return Optional.of(InferenceDefaults.readGenerationConfig(copy));
        }

        if (init.isEmpty()) {
            return Optional.empty();
        }
        Optional<HubName> name = HubName.parseUnlessLocal(init, run);
        Optional<Path> start = name.isPresent()
                ? HubCache.ofProcess().snapshot(name.get())
                : Optional.of(run.resolve(init)).filter(path -> followsPaths);
        return Optional.of(
                start.isPresent()
                        ? InferenceDefaults.readGenerationConfig(start.get())
                        : JsonNodeFactory.instance.objectNode());
    }

    /** The {@code model.init} of a run's recipe, or an empty text. */
    private static String startOf(Path run) throws IOException {
        Path recipe = run.resolve(TrainedChatFormat.RECIPE);
        try {
            return Files.isRegularFile(recipe)
                    ? new YAMLMapper()
                            .readTree(recipe.toFile())
                            .at("/model/init")
                            .asText("")
                    : "";
        } catch (JsonProcessingException e) {
            // A checkpoint is usable without its recipe. Resuming the run reports the damage.
            return "";
        }
    }

    private static Optional<ChatTemplateText> templateIn(Optional<Path> tokenizer) throws IOException {
        return tokenizer.isEmpty() ? Optional.empty() : ChatTemplateText.in(tokenizer.get());
    }
}
