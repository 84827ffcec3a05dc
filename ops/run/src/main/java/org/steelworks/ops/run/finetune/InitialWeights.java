package org.steelworks.ops.run.finetune;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.InferenceDefaults;
import org.steelworks.checkpoint.huggingface.InitialModelOrigin;
import org.steelworks.checkpoint.huggingface.ModelCard;
import org.steelworks.checkpoint.huggingface.ModelExport;
import org.steelworks.checkpoint.huggingface.ModelKind;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.checkpoint.huggingface.PeftConfig;
import org.steelworks.checkpoint.huggingface.SourceFolder;
import org.steelworks.core.family.WrapperFamily;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.core.spec.ModelSource;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.ops.run.data.RunData;
import org.steelworks.ops.run.export.RunSource;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.identity.UploadId;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.recipe.StartingModel;
import org.steelworks.ops.run.start.InitialModelCopy;
import org.steelworks.ops.run.start.RunLicence;

/** Stores a run's initial weights in its {@code start} folder. Blocks on disk I/O. */
public final class InitialWeights {
    /**
     * The run's subfolder that holds the state of {@code model.init: RUN@STEP} until the initial weights are copied
     * from it.
     */
    public static final String STEP_FOLDER = "start.step";

    private static final String FOLDER = AdaptedModel.INITIAL_MODEL_FOLDER;

    private InitialWeights() {}

    /**
     * Returns a Hugging Face folder with the initial weights. It is the run's own copy, except for a hub model, which
     * can be fetched again.
     *
     * @param rollouts the run's conventions if workers generate completions, otherwise null; such workers read the
     *     tokenizer and the end token from the folder
     */
    static Path weights(StartingModel start, Path runDir, ModelConventions rollouts) throws IOException {
        Path init = Path.of(start.model().init());
        Path tokenizer = start.tokenizer();

        if (isWholeModel(init)
                && (rollouts == null
                        || supportsRollouts(
                                init, tokenizer, rollouts.forExport().chat()))) {
            return copyIfNeeded(start.model(), runDir);
        }
        return copy(init, tokenizer, rollouts == null ? start.conventions() : rollouts, runDir);
    }

    /**
     * Copies weights for which no tokenizer is needed: the initial ones of a pretraining run, if it has any, or a teacher's.
     *
     * @param runDir the folder of the run, or of the teacher in it
     */
    public static void copyWeights(ModelSource model, Path runDir) throws IOException {
        if (model.init() == null) {
            return;
        }
        Path init = Path.of(model.init());
        boolean needsConversion = PeftConfig.isIn(init)
                || StepName.of(init).isPresent()
                || Files.exists(init.resolve(Manifest.FILE))
                || Files.isDirectory(init.resolve(CheckpointLocation.FOLDER));
        if (needsConversion && !isWholeModel(init)) {
            copy(init, null, null, runDir);
        } else if (RunInputCopies.hasWeights(init)) {
            copyIfNeeded(model, runDir);
        }
    }

    /** Points a pretraining spec to the run's copy of the initial weights, if there is one. */
    static RunSpec.Training asPrepared(RunSpec.Training spec, Path runDir) {
        String init = spec.model().init();
        return init != null && isCopied(init, runDir)
                ? spec.withInit(runDir.resolve(FOLDER).toString())
                : spec;
    }

    /**
     * Whether the run already has a copy of the initial weights {@code init}. A copy of other weights, left by an
     * attempt that trained no step, does not count.
     */
    public static boolean isCopied(String init, Path runDir) {
        return RunInputCopies.initialWeights(runDir)
                .filter(copy -> RunInputCopies.hasStarted(runDir)
                        || InitialModelOrigin.of(copy)
                                .map(origin -> origin.source().equals(init))
                                .orElse(true))
                .isPresent();
    }

    /** Adds the missing copy to a run of an earlier release, if the source model is unchanged. */
    static void addMissingCopy(RunSpec.Training prepared, Path runDir) throws IOException {
        Path init = prepared.model().init() == null
                ? null
                : Path.of(prepared.model().init());
        if (init == null
                || HubName.ofSnapshot(init).isPresent()
                || Files.exists(runDir.resolve(FOLDER), LinkOption.NOFOLLOW_LINKS)
                || !RunInputCopies.hasStarted(runDir)) {
            return;
        }
        try {
            if (RunData.recipeDigestOf(prepared, runDir).equals(FolderRecipe.digest(runDir))) {
                copyModel(prepared.model(), runDir);
            }
        } catch (IOException e) {
            // the disk may be full, or only data nodes may have the shards
            LoggerFactory.getLogger(InitialWeights.class)
                    .warn("{} still needs {}, which was not copied: {}", runDir, init, e.getMessage());
        }
    }

    /** Copies a Hugging Face folder into a run that has no {@code start}. The files of an upload or the S3 cache never change, so they are linked. */
    public static void copyModel(ModelSource model, Path runDir) throws IOException {
        Path init = Path.of(model.init());
        InitialModelCopy.create(
                init,
                model.spec(),
                !UploadId.findAll(model.init()).isEmpty()
                        || S3Cache.fromEnvironment().contains(init),
                runDir);
    }

    private static Path copyIfNeeded(ModelSource model, Path runDir) throws IOException {
        Path init = Path.of(model.init());
        Path copy = runDir.resolve(FOLDER);
        if (RunInputCopies.hasStarted(runDir) || (Files.exists(copy) && Files.isSameFile(init, copy))) {
            return init;
        }
        discard(init, copy);
        if (HubName.ofSnapshot(init).isPresent()) {
            return init;
        }
        copyModel(model, runDir);
        return copy;
    }

    /** Removes the copy left by an earlier attempt. A folder with no recorded origin is moved aside instead. */
    private static void discard(Path init, Path copy) throws IOException {
        if (StepName.folderOf(init).startsWith(copy)) {
            throw new IOException("model.init " + init + " is in " + copy
                    + ", where the run keeps its starting weights: give the run another folder");
        }
        if (InitialModelOrigin.of(copy).isPresent()) {
            deleteCopy(copy.getParent());
        } else if (Files.exists(copy, LinkOption.NOFOLLOW_LINKS)) {
            InitialModelCopy.moveToBackup(copy);
        }
    }

    /** Atomically deletes the copy that an earlier attempt made. A folder with no recorded origin stays. */
    static void deleteCopy(Path runDir) throws IOException {
        Path copy = runDir.resolve(FOLDER);
        if (InitialModelOrigin.of(copy).isEmpty()) {
            return;
        }
        Path deleted = runDir.resolve(FOLDER + ".tmp");
        Disk.delete(deleted);
        if (Files.exists(copy, LinkOption.NOFOLLOW_LINKS)) {
            Disk.rename(copy, deleted);
            Disk.delete(deleted);
        }
        Files.delete(runDir.resolve(InitialModelOrigin.FILE));
    }

    static boolean isWholeModel(Path folder) {
        return ModelKind.of(folder) == ModelKind.CONFIGURED;
    }

    /** @param conventions null for those of {@code init}, which is not read if the copy exists */
    private static Path copy(Path init, Path tokenizer, ModelConventions conventions, Path runDir) throws IOException {
        Path copy = runDir.resolve(FOLDER);
        boolean unconverted = !RunInputCopies.hasStarted(runDir)
                && InitialModelOrigin.of(copy)
                        .filter(origin -> !origin.copyStamp().isEmpty())
                        .isPresent();
        if (unconverted || !isCopied(init.toString(), runDir)) {
            discard(init, copy);
            Path source = StepName.of(init).isPresent() ? runDir.resolve(STEP_FOLDER) : init;
            try (ModelFolder folder = ModelFolder.open(source)) {
                List<String> notes = new ArrayList<>();
                Optional<SourceFolder> origin =
                        RunSource.find(folder.source(), folder.spec(), RunFolder.of(source), notes::add);
                notes.forEach(
                        note -> LoggerFactory.getLogger(InitialWeights.class).warn("{}: {}", init, note));
                boolean lostWrapper = !notes.isEmpty() && WrapperFamily.canHold(folder.spec());
                new InitialModelOrigin(init.toString(), "", "", lostWrapper).write(Disk.createFolders(runDir));
                ModelCard card = new ModelCard(
                        FOLDER,
                        List.of(folder.provenance()),
                        List.of(),
                        RunLicence.savedCopy(runDir).orElse(ModelLicence.NONE));
                new ModelExport(
                                new ModelExport.Settings(DType.F32, ModelExport.DEFAULT_SHARD_BYTES, tokenizer, card),
                                (conventions == null ? ModelConventions.read(init, null) : conventions).forExport(),
                                origin)
                        .export(folder.spec(), folder.source(), copy);
            }
            InitialModelCopy.deduplicateWithHardLinks(runDir);
        }
        Disk.delete(runDir.resolve(STEP_FOLDER));
        return copy;
    }

    private static boolean supportsRollouts(Path init, Path tokenizer, InferenceDefaults.Chat chat) throws IOException {
        return tokenizer
                        .toAbsolutePath()
                        .normalize()
                        .equals(init.toAbsolutePath().normalize())
                && RolloutEnds.implied(init).contains(chat.endTokenId());
    }
}
