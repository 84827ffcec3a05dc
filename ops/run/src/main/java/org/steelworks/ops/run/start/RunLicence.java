package org.steelworks.ops.run.start;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.checkpoint.huggingface.PeftConfig;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.hub.HubCache;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.FolderRecipe;

/**
 * The licence that a run inherits from its initial model. It is copied into the run folder when the run starts. If a
 * run has no copy, the licence is read from the model named in its recipe. Blocks on disk I/O.
 */
public final class RunLicence {
    /** The subfolder of a run that holds the licence copy. */
    public static final String FOLDER = "start.licence";

    private final ModelSpec spec;
    private final boolean confined;
    private final Set<Path> visited = new HashSet<>();

    private RunLicence(ModelSpec spec, boolean confined) {
        this.spec = spec;
        this.confined = confined;
    }

    /**
     * The licence of a model folder, an adapter, a run, a checkpoint or {@code RUN@STEP}. Empty if it is unknown.
     *
     * @param confined whether paths in a run's recipe must not be followed, because the caller's access to them was not checked
     */
    public static Optional<ModelLicence> find(Path model, ModelSpec spec, boolean confined) throws IOException {
        return new RunLicence(spec, confined).ofModel(model);
    }

    /** Returns a run's licence, reading only the run's own folder. */
    public static Optional<ModelLicence> insideRun(Path run, ModelSpec spec) throws IOException {
        return new RunLicence(spec, true).ofRun(run);
    }

    /** Reads the licence copy in a run folder, if there is one. */
    public static Optional<ModelLicence> savedCopy(Path run) throws IOException {
        Path copy = run.resolve(FOLDER);
        return Files.isDirectory(copy) ? Optional.of(ModelLicence.read(copy)) : Optional.empty();
    }

    /** Replaces the copy in a run's folder. An unknown licence leaves no copy. */
    public static void save(Optional<ModelLicence> licence, Path run) throws IOException {
        DirectoryStore store = new DirectoryStore(run);
        if (store.exists(FOLDER)) {
            store.delete(FOLDER);
        }
        if (licence.isEmpty()) {
            return;
        }
        String temporary = FOLDER + ".tmp";
        store.delete(temporary);
        store.makeFolder(temporary);
        AtomicPublish publish = new AtomicPublish(store);
        for (Map.Entry<String, byte[]> file : licence.get().toFiles().entrySet()) {
            publish.file(temporary, file.getKey(), file.getValue());
        }
        publish.folder("", temporary, FOLDER);
    }

    private Optional<ModelLicence> ofModel(Path model) throws IOException {
        Path folder = StepName.folderOf(model);
        if (!Files.isDirectory(folder) || !visited.add(folder.toRealPath())) {
            return Optional.empty();
        }
        if (PeftConfig.isIn(folder)) {
            ModelLicence adapter = ModelLicence.read(folder);
            return ofBase(folder).map(base -> base.withAdapter(adapter));
        }
        if (!Files.isRegularFile(folder.resolve("config.json"))) {
            return ofRun(RunFolder.of(folder));
        }
        // Transformers does not download the model card or licence into the hub cache.
        boolean cardNotDownloaded =
                HubName.ofSnapshot(folder).isPresent() && !Files.exists(folder.resolve(ModelLicence.CARD));
        return Optional.of(ModelLicence.read(folder)).filter(licence -> !cardNotDownloaded || !licence.isEmpty());
    }

    private Optional<ModelLicence> ofBase(Path adapter) throws IOException {
        Path base;
        try {
            base = PeftConfig.read(adapter).baseFolder();
        } catch (IOException baseIsGone) {
            return Optional.empty();
        }
        return ofModel(base);
    }

    private Optional<ModelLicence> ofRun(Path run) throws IOException {
        Optional<ModelLicence> savedCopy = savedCopy(run);
        String recipeYaml = FolderRecipe.recorded(run);
        if (savedCopy.isPresent() || recipeYaml.isEmpty()) {
            return savedCopy;
        }
        JsonNode recipe;
        try {
            recipe = new YAMLMapper().readTree(recipeYaml);
        } catch (JsonProcessingException e) {
            return Optional.empty();
        }
        String init = recipe.at("/model/init").asText("");
        if (init.isEmpty()) {
            return Optional.of(ModelLicence.ofNewModel(spec));
        }
        if (confined) {
            return Optional.empty();
        }
        // A fork's model.init has only the weights, so use the parent run's licence.
        String parent = recipe.at("/fork/run").asText("");
        String start = parent.isEmpty() ? init : parent;
        return ofModel(HubName.parseUnlessLocal(start, run)
                .flatMap(HubCache.ofProcess()::snapshot)
                .orElse(run.resolve(start)));
    }
}
