package org.steelworks.ops.run.history;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.huggingface.ModelKind;
import org.steelworks.checkpoint.huggingface.PeftConfig;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.spec.ModelSource;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.remote.hub.RecordedModels;
import org.steelworks.ops.remote.s3.FetchInputs;
import org.steelworks.ops.remote.s3.S3Input;
import org.steelworks.ops.run.finetune.InitialWeights;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.identity.StoredTeacher;
import org.steelworks.ops.run.recipe.StartingModel;
import org.steelworks.ops.run.replay.Replay;
import org.steelworks.ops.run.start.RunLicence;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Brings the teacher that a recipe names into a run's folder, in the same way as the starting model. Blocks on disk I/O,
 * downloads and any replay. Each method may be repeated after a crash.
 *
 * @param spec a run that has a teacher
 * @param confined whether the hub and reward programs are used without the node's access tokens
 */
record RunTeacher(RunSpec.Training spec, Path dir, boolean confined, Replay.Listener listener) {
    private String source() {
        return spec.teacherPath().orElseThrow();
    }

    /** Makes sure that the run has the weights of its newest teacher. The recipe digest tells whether they are right. */
    void ensureStored() throws IOException {
        Optional<StoredTeacher> stored = StoredTeacher.newest(dir);
        if (stored.isPresent()) {
            // The recipe may name a hub model's snapshot in another cache than this machine's.
            Path weights = StoredTeacher.named(spec, dir).isPresent()
                    ? Path.of(source())
                    : stored.get().weights();
            new RecordedModels(confined).fetch(RecordedModels.missing(weights), listener::note);
            return;
        }
        // A standby node may have taken over before it had copied the teacher.
        Map.Entry<Long, Path> incomplete = RunInputCopies.teacherFolders(dir).lastEntry();
        download();
        store(
                incomplete != null
                        ? incomplete.getKey()
                        : spec.fork() == null ? 1 : spec.fork().step() + 1);
    }

    /** Downloads a teacher from a hub or from S3, unless the cache has it. */
    void download() throws IOException {
        new RecordedModels(confined).fetch(RecordedModels.missing(Path.of(source())), listener::note);
        List<S3Input> inputs = S3Input.fromPaths(Stream.of(source()), S3Input.Part.MODEL);
        if (!inputs.isEmpty()) {
            ChildTasks.IN_PROCESS.run(new FetchInputs(inputs));
        }
    }

    /** Stores the downloaded teacher for the steps from {@code firstStep} on. */
    void store(long firstStep) throws IOException {
        Path source = Path.of(source());
        Path folder = RunInputCopies.teacherFolder(dir, firstStep);
        if (source.startsWith(folder)) {
            throw new IOException(FixedRecipeKeys.TEACHER + " " + source + " is in " + folder
                    + ", where the run keeps its teacher: give the run another folder");
        }
        ModelSpec model = spec.train().distill().orElseThrow().teacher();
        List<Integer> endIds = endIds(folder);
        Disk.delete(folder);
        StoredTeacher.describe(
                folder,
                name(source),
                HubName.ofSnapshot(source).filter(name -> !PeftConfig.isIn(source)),
                endIds,
                RunLicence.find(source, model, confined));
        RunOrigin.writeStep(source(), folder.resolve(InitialWeights.STEP_FOLDER), confined, listener);
        InitialWeights.copyWeights(new ModelSource(null, model, source(), null), folder);
        if (StoredTeacher.at(dir, firstStep).isEmpty()) {
            throw new IOException(FixedRecipeKeys.TEACHER + " " + source
                    + " has no weights in safetensors files: name a complete model");
        }
    }

    /**
     * Returns the teacher's end tokens. A run that has lost its teacher gets back what it had, which is nothing if an
     * earlier release began it.
     */
    private List<Integer> endIds(Path folder) throws IOException {
        if (RunInputCopies.hasStarted(dir)) {
            Optional<List<Integer>> recorded = StoredTeacher.endIds(folder);
            if (recorded.isPresent() || keptEndTokens()) {
                return recorded.orElse(List.of());
            }
        }
        ModelConventions teacher = StartingModel.conventionsOf(source(), null);
        if (teacher.tokenizer().isEmpty()) {
            return List.copyOf(teacher.listedEnds());
        }
        try (Tokenizer opened = Tokenizer.open(teacher.tokenizer().get())) {
            // A base model has never ended a turn.
            Set<Integer> stops = teacher.template().isPresent() ? teacher.chatStops(opened) : teacher.textStops(opened);
            return teacher.endTokens(opened).stream().filter(stops::contains).toList();
        }
    }

    /** Whether the newest checkpoint shows that the run has learnt the teacher's distribution as it is. */
    private boolean keptEndTokens() throws IOException {
        Path checkpoints = RunFolder.checkpoints(dir, spec.checkpoint());
        return Files.isDirectory(checkpoints)
                && new CheckpointCatalog(new DirectoryStore(checkpoints))
                        .newest(checkpoint -> true)
                        .filter(facts -> !facts.fingerprint().items().containsKey(Fingerprint.MOVED_ENDS))
                        .isPresent();
    }

    /** A model card is published, so the name has no folders of this machine. */
    private static String name(Path source) throws IOException {
        Path folder = StepName.folderOf(source);
        if (!folder.equals(source) || ModelKind.of(folder).hasConfiguration()) {
            return ModelFolder.nameOf(source, String.valueOf(source.getFileName()));
        }
        try (ModelFolder model = ModelFolder.openMetadata(folder)) {
            return RunFolder.of(folder).getFileName() + ", " + model.provenance();
        }
    }
}
