package org.steelworks.ops.run.export;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.InitialModelOrigin;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.checkpoint.huggingface.SourceFolder;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.family.WrapperFamily;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.ops.remote.hub.Hub;
import org.steelworks.ops.remote.hub.HubSettings;
import org.steelworks.ops.run.recipe.FolderRecipe;

/**
 * Finds the Hugging Face folder that a model's training started from. A run has it in its copy of the starting model,
 * or in the hub's cache. Blocks on disk I/O.
 */
public final class RunSource {
    static final String NOT_FOUND = "only the text model is exported, because the starting model was not found."
            + " If it has parts for images, restore it and export the run again";

    static final String LOST_EARLIER = "only the text model is exported, because this run started from another run"
            + " whose starting model was not found. If that model has parts for images, restore it and train this run"
            + " again in a new folder";

    static final String NO_CONFIG = "config.json has only the keys that Steelworks knows, because that of the starting"
            + " model was not found or is damaged. To keep its other keys, restore it and export the run again";

    private RunSource() {}

    /** As {@link #find(WeightSource, ModelSpec, Path, Hub, Consumer)}, without any download. */
    public static Optional<SourceFolder> find(WeightSource weights, ModelSpec spec, Path run, Consumer<String> notes)
            throws IOException {
        return find(weights, spec, run, Hub.cacheOnly(HubSettings.ofProcess()), notes);
    }

    /**
     * @param weights the model's opened weights
     * @param run the folder of the run that they may belong to
     * @param hub downloads a wrapper that is missing from the cache
     * @param notes receives a warning if the starting model is gone
     * @return empty if the model began with random weights, or if its source is gone
     */
    public static Optional<SourceFolder> find(
            WeightSource weights, ModelSpec spec, Path run, Hub hub, Consumer<String> notes) throws IOException {
        if (weights instanceof ModelImport model) {
            return of(model, notes);
        }
        if (weights instanceof AdaptedModel adapted) {
            return of(adapted.base(), notes);
        }
        Optional<Path> start = RunInputCopies.initialWeights(run);
        String recorded = start.isPresent() ? "" : FolderRecipe.recorded(run);
        if (!recorded.isEmpty()) {
            JsonNode recipe = new YAMLMapper().readTree(recorded);
            String init = recipe.at("/model/init").asText("");
            if (init.isEmpty()) {
                return Optional.empty();
            }
            Optional<HubName> name = HubName.parseUnlessLocal(init, run);
            start = name.isEmpty() ? Optional.empty() : snapshot(name.get(), hub, notes);
        }
        Optional<Path> described = start.filter(folder -> Files.isRegularFile(folder.resolve("config.json")));
        if (!WrapperFamily.canHold(spec)) {
            // Without a recipe, nothing says that the model had a source.
            return start.isEmpty() && recorded.isEmpty() ? Optional.empty() : textModel(described, notes);
        }
        if (described.isPresent()) {
            noteEarlierLoss(described.get(), notes);
        }
        if (described.filter(RunInputCopies::hasWeights).isEmpty()) {
            if (described.isEmpty() || SourceFolder.announcesOtherTensors(described.get())) {
                notes.accept(NOT_FOUND);
                return Optional.empty();
            }
            return textModel(described, notes);
        }
        try (ModelImport model = ModelImport.open(described.get(), spec)) {
            return SourceFolder.of(model);
        } catch (FormatException e) {
            if (SourceFolder.isWrapper(described.get())) {
                throw e;
            }
            // The run's own weights are enough for a text model.
            notes.accept("only the text model is exported, because the starting model is damaged: " + e.getMessage());
            return SourceFolder.announcesOtherTensors(described.get())
                    ? Optional.empty()
                    : SourceFolder.ofTextModel(described.get());
        }
    }

    private static Optional<SourceFolder> textModel(Optional<Path> folder, Consumer<String> notes) throws IOException {
        Optional<SourceFolder> source = folder.isEmpty() ? Optional.empty() : SourceFolder.ofTextModel(folder.get());
        if (source.isEmpty()) {
            notes.accept(NO_CONFIG);
        }
        return source;
    }

    /** Returns a model's folder in the cache. Its weights are downloaded only if it has more than a text model. */
    private static Optional<Path> snapshot(HubName name, Hub hub, Consumer<String> notes) throws IOException {
        try {
            Path folder = hub.fetch(name, HubPart.CONFIG);
            if (RunInputCopies.hasWeights(folder) || !SourceFolder.announcesOtherTensors(folder)) {
                return Optional.of(folder);
            }
            notes.accept("the export needs the other tensors of " + name + ", which is not in the cache");
            return Optional.of(hub.fetch(name, HubPart.MODEL));
        } catch (HubException e) {
            notes.accept(name + ": " + e.getMessage());
            return Optional.empty();
        }
    }

    private static Optional<SourceFolder> of(ModelImport model, Consumer<String> notes) throws IOException {
        noteEarlierLoss(model.folder(), notes);
        return SourceFolder.of(model);
    }

    private static void noteEarlierLoss(Path start, Consumer<String> notes) throws IOException {
        if (InitialModelOrigin.hasLostWrapper(start)) {
            notes.accept(LOST_EARLIER);
        }
    }
}
