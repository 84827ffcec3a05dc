package org.steelworks.ops.run.history;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.format.ManifestCodec;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.spec.ModelSource;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.ops.remote.hub.RecordedModels;
import org.steelworks.ops.run.finetune.InitialWeights;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.replay.RecordedRun;
import org.steelworks.ops.run.replay.Replay;
import org.steelworks.ops.run.replay.StepReplay;
import org.steelworks.ops.run.start.RopeCheck;
import org.steelworks.ops.run.start.RunLicence;
import org.steelworks.ops.run.tokens.TeacherTokens;
import org.steelworks.ops.run.trust.ModelTrust;

/**
 * Initializes a new run from another run: with a fork's state, or with the weights of {@code RUN@STEP} as the initial
 * or DPO reference model. Also copies the teacher, and the licence and trust state of these models. Blocks on disk I/O
 * and during any replay. Each method may be repeated after a crash.
 */
public final class RunOrigin {

    private RunOrigin() {}

    /**
     * Initializes the run folder. A run that has already started only gets its teacher back, if it has lost it.
     *
     * @param dir the absolute run folder
     * @param confined whether reward programs run without the node's access tokens
     */
    public static void prepare(Recipe recipe, Path dir, boolean confined, Replay.Listener listener) throws IOException {
        prepare(recipe, dir, confined, false, listener);
    }

    /** Prepares a run whose workers are on this machine. Rejects a fork that they could not replay. */
    public static void prepareLocally(Recipe recipe, Path dir, Replay.Listener listener) throws IOException {
        Prepare task = new Prepare(recipe, dir);
        if (recipe.training().train().device() == TrainSpec.Device.CUDA && !RunInputCopies.hasStarted(dir)) {
            task.replayBeforeWorkers(listener);
        } else {
            task.replay(listener);
        }
    }

    private record Prepare(Recipe recipe, Path dir) implements LocalReplay<Path> {
        @Override
        public String activity() {
            return "preparing " + dir;
        }

        @Override
        public Path replay(Replay.Listener listener) throws IOException {
            prepare(recipe, dir, false, true, listener);
            return dir;
        }
    }

    private static void prepare(Recipe recipe, Path dir, boolean confined, boolean local, Replay.Listener listener)
            throws IOException {
        RunSpec.Training spec = recipe.training();
        if (!RunInputCopies.hasStarted(dir)) {
            initialize(recipe, dir, confined, local, listener);
        }
        // The job may still discard the files of an earlier attempt, so only the job copies the teacher.
        if (spec.teacherPath().isPresent() && !local) {
            new RunTeacher(spec, dir, confined, listener).ensureStored();
        }
    }

    private static void initialize(Recipe recipe, Path dir, boolean confined, boolean local, Replay.Listener listener)
            throws IOException {
        RunSpec.Training spec = recipe.training();
        if (spec.fork() != null) {
            try (RecordedRun parent = RecordedRun.open(Path.of(spec.fork().run()), null, confined)) {
                new ForkFolder(parent, recipe, dir).create(local, listener);
            }
            return;
        }
        RopeCheck.require(spec);
        if (spec.kind().isFineTuning()) {
            // Refuse another tokenizer before anything is copied. The run reports the warnings when it decides its
            // tokens.
            TeacherTokens.check(spec);
        }
        if (!TuningRun.isPrepared(dir) && !InitialWeights.isCopied(spec.model().init(), dir)) {
            writeStep(spec.model().init(), dir.resolve(InitialWeights.STEP_FOLDER), confined, listener);
            ModelSource model = spec.model();
            ModelTrust.inherit(model.init(), dir);
            RunLicence.save(
                    model.init() == null
                            ? Optional.empty()
                            : RunLicence.find(Path.of(model.init()), model.spec(), confined),
                    dir);
        }
        if (spec.teacherPath().isPresent()) {
            ModelTrust.inheritFromTeacher(spec.teacherPath().get(), dir);
        }
        if (spec.kind().hasPairs() && !TuningRun.isPrepared(dir)) {
            writeStep(spec.objective().namedReference(), dir.resolve(TuningRun.REFERENCE_STEP), confined, listener);
        }
    }

    /** Writes the state of a model that is named as {@code RUN@STEP}. Downloads the base of a LoRA run if the cache has lost it. */
    static void writeStep(String model, Path state, boolean confined, Replay.Listener listener) throws IOException {
        new RecordedModels(confined)
                .fetch(
                        Optional.ofNullable(model)
                                .filter(path -> !path.isEmpty())
                                .map(Path::of)
                                .flatMap(RecordedModels::missingBase),
                        note -> listener.note(note));
        Optional<StepName> name = Optional.ofNullable(model).map(Path::of).flatMap(StepName::of);
        if (name.isEmpty() || Files.exists(state)) {
            return;
        }
        Path temporaryDir = Path.of(state + ".tmp");
        Disk.delete(temporaryDir);
        try (RecordedRun run = RecordedRun.open(name.get().run(), null, confined)) {
            long step = name.get().step();
            StepFiles.writeModel(run, step, StepReplay.after(run, step), temporaryDir, listener);
        }
        Disk.rename(temporaryDir, state);
    }

    /**
     * Rewrites the manifests of a fork's inherited checkpoints with the fork's recipe digest. That digest covers the
     * data, so it is known only after a node has opened the shards.
     */
    public static void rewriteInheritedManifests(RunFolder folder) throws IOException {
        long step = folder.retention().forkStep();
        if (step == 0 || FolderRecipe.digest(folder.dir()) != null) {
            return;
        }
        DirectoryStore store = new DirectoryStore(folder.checkpoints());
        CheckpointCatalog catalog = new CheckpointCatalog(store);
        for (CheckpointCatalog.Listing earlier : catalog.list()) {
            if (earlier.complete() && earlier.step() <= step) {
                rewriteInheritedManifests(folder, store, earlier.checkpoint().manifest());
            }
        }
    }

    private static void rewriteInheritedManifests(RunFolder folder, DirectoryStore store, Manifest manifest)
            throws IOException {
        CheckpointMetadata old = manifest.facts();
        if (old.base() != null && !old.base().digest().equals(folder.base().digest())) {
            throw new IOException("the adapter in " + folder.checkpoints() + " was trained on other weights than "
                    + folder.base().folder() + ": restore the parent's model.init, and fork it again");
        }
        CheckpointMetadata updated = old.with()
                .recipeDigest(folder.recipeDigest())
                .model(folder.model())
                .tokenizerDigest(folder.tokenizerDigest())
                .base(folder.base())
                .build();
        new AtomicPublish(store)
                .file(old.folder(), Manifest.FILE, ManifestCodec.write(Manifest.of(updated, manifest.buckets())));
    }
}
