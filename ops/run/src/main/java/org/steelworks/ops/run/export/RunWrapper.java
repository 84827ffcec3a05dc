package org.steelworks.ops.run.export;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.InitialModelOrigin;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.checkpoint.huggingface.ModelWrapper;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.family.WrapperFamily;
import org.steelworks.core.hub.HubCache;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.ops.run.files.FolderRecipe;

/**
 * Finds the multimodal wrapper that a model's training started from. A run has it in its copy of the starting model,
 * or in the hub's cache. Blocks on disk I/O.
 */
public final class RunWrapper {
    static final String NOT_FOUND = "only the text model is exported, because the starting model was not found."
            + " If it has parts for images, restore it and export the run again";

    static final String LOST_EARLIER = "only the text model is exported, because this run started from another run"
            + " whose starting model was not found. If that model has parts for images, restore it and train this run"
            + " again in a new folder";

    private RunWrapper() {}

    /**
     * @param weights the model's opened weights
     * @param run the folder of the run that they may belong to
     * @param notes receives a warning if the starting model is gone
     * @return empty if the model has no wrapper, or if that is unknown
     */
    public static Optional<ModelWrapper> find(WeightSource weights, ModelSpec spec, Path run, Consumer<String> notes)
            throws IOException {
        if (!WrapperFamily.canHold(spec)) {
            return Optional.empty();
        }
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
            start = HubName.parseUnlessLocal(init, run).flatMap(HubCache.ofProcess()::snapshot);
        }
        Optional<Path> described = start.filter(folder -> Files.isRegularFile(folder.resolve("config.json")));
        if (described.isPresent() && !ModelWrapper.isIn(described.get())) {
            noteEarlierLoss(described.get(), notes);
            return Optional.empty();
        }
        if (described.filter(RunInputCopies::hasWeights).isEmpty()) {
            notes.accept(NOT_FOUND);
            return Optional.empty();
        }
        try (ModelImport model = ModelImport.open(described.get(), spec)) {
            return ModelWrapper.of(model);
        }
    }

    private static Optional<ModelWrapper> of(ModelImport model, Consumer<String> notes) throws IOException {
        noteEarlierLoss(model.folder(), notes);
        return ModelWrapper.of(model);
    }

    private static void noteEarlierLoss(Path start, Consumer<String> notes) throws IOException {
        if (InitialModelOrigin.hasLostWrapper(start)) {
            notes.accept(LOST_EARLIER);
        }
    }
}
