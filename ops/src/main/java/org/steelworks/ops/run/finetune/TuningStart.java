package org.steelworks.ops.run.finetune;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.ModelCard;
import org.steelworks.checkpoint.huggingface.ModelExport;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.checkpoint.huggingface.ModelUsage;
import org.steelworks.checkpoint.huggingface.PeftConfig;
import org.steelworks.checkpoint.huggingface.StartOrigin;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.KeptInputs;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.core.spec.ModelSource;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.eval.inference.TrainedPrompt;
import org.steelworks.ops.run.data.RunData;
import org.steelworks.ops.run.files.FolderRecipe;
import org.steelworks.ops.run.files.RunLicence;
import org.steelworks.ops.run.files.StartCopy;
import org.steelworks.ops.run.files.StartingModel;
import org.steelworks.ops.run.files.UploadId;

/** Stores a run's initial weights in its {@code start} folder. Blocks on disk I/O. */
public final class TuningStart {
    /**
     * The run's subfolder that holds the state of {@code model.init: RUN@STEP} until the initial weights are copied
     * from it.
     */
    public static final String STEP = "start.step";

    private static final String FOLDER = AdaptedModel.START;
    private static final String CONFIG = "config.json";

    private TuningStart() {}

    /**
     * Returns a Hugging Face folder with the initial weights. It is the run's own copy, except for a hub model, which
     * can be fetched again.
     *
     * @param rollouts the run's prompt format if workers generate completions, otherwise null; such workers read the
     *     tokenizer and the end token from the folder
     */
    static Path weights(StartingModel start, Path run, TrainedPrompt rollouts) throws IOException {
        Path init = Path.of(start.model().init());
        Path tokenizer = start.tokenizer();
        ModelUsage usage = rollouts == null ? ModelUsage.PRETRAINED : rollouts.usage(tokenizer);
        if (isWholeModel(init) && (rollouts == null || servesRollouts(init, tokenizer, usage.chat()))) {
            return copyIfNeeded(start.model(), run);
        }
        return copy(init, tokenizer, usage, run);
    }

    /** Copies a pretraining run's initial weights, if it has any. */
    static void copyForPretraining(ModelSource model, Path run) throws IOException {
        if (model.init() == null) {
            return;
        }
        Path init = Path.of(model.init());
        boolean converts = PeftConfig.isIn(init)
                || StepName.of(init).isPresent()
                || Files.exists(init.resolve(Manifest.FILE))
                || Files.isDirectory(init.resolve(CheckpointLocation.FOLDER));
        if (converts && !isWholeModel(init)) {
            copy(init, null, ModelUsage.PRETRAINED, run);
        } else if (KeptInputs.hasWeights(init)) {
            copyIfNeeded(model, run);
        }
    }

    /** Points a pretraining spec to the run's copy of the initial weights, if there is one. */
    static RunSpec.Training asPrepared(RunSpec.Training spec, Path run) {
        String init = spec.model().init();
        // On resume, use the model folder in the recipe, so that the recipe digest check detects a different model.
        boolean useRecipeInit =
                init == null || (spec.fork() == null && KeptInputs.hasBegun(run) && isWholeModel(Path.of(init)));
        return !useRecipeInit && isCopied(init, run)
                ? spec.withInit(run.resolve(FOLDER).toString())
                : spec;
    }

    /**
     * Whether the run already has a copy of the initial weights {@code init}. A copy of other weights, left by an
     * attempt that trained no step, does not count.
     */
    public static boolean isCopied(String init, Path run) {
        return KeptInputs.start(run)
                .filter(copy -> KeptInputs.hasBegun(run)
                        || StartOrigin.of(copy)
                                .map(origin -> origin.source().equals(init))
                                .orElse(true))
                .isPresent();
    }

    /** Adds the missing copy to a run of an earlier release, if the source model is unchanged. */
    static void addMissingCopy(RunSpec.Training prepared, Path run) throws IOException {
        Path init = prepared.model().init() == null
                ? null
                : Path.of(prepared.model().init());
        if (init == null
                || HubName.ofSnapshot(init).isPresent()
                || Files.exists(run.resolve(FOLDER), LinkOption.NOFOLLOW_LINKS)
                || !KeptInputs.hasBegun(run)) {
            return;
        }
        try {
            if (RunData.recipeDigestOf(prepared, run).equals(FolderRecipe.digest(run))) {
                copyModel(prepared.model(), run);
            }
        } catch (IOException e) {
            // the disk may be full, or only data nodes may have the shards
            LoggerFactory.getLogger(TuningStart.class)
                    .warn("{} still needs {}, which was not copied: {}", run, init, e.getMessage());
        }
    }

    /** Copies a Hugging Face folder into a run that has no {@code start}. The files of an upload or the S3 cache never change, so they are linked. */
    public static void copyModel(ModelSource model, Path run) throws IOException {
        Path init = Path.of(model.init());
        StartCopy.make(
                init,
                model.spec(),
                !UploadId.in(model.init()).isEmpty() || S3Cache.ofProcess().holds(init),
                run);
    }

    private static Path copyIfNeeded(ModelSource model, Path run) throws IOException {
        Path init = Path.of(model.init());
        Path copy = run.resolve(FOLDER);
        if (KeptInputs.hasBegun(run) || (Files.exists(copy) && Files.isSameFile(init, copy))) {
            return init;
        }
        discard(init, copy);
        if (HubName.ofSnapshot(init).isPresent()) {
            return init;
        }
        copyModel(model, run);
        return copy;
    }

    /** Removes the copy left by an earlier attempt. A folder with no recorded origin is moved aside instead. */
    private static void discard(Path init, Path copy) throws IOException {
        if (StepName.folderOf(init).startsWith(copy)) {
            throw new IOException("model.init " + init + " is in " + copy
                    + ", where the run keeps its starting weights: give the run another folder");
        }
        if (StartOrigin.of(copy).isPresent()) {
            Disk.delete(copy);
            Files.delete(copy.resolveSibling(StartOrigin.FILE));
        } else if (Files.exists(copy, LinkOption.NOFOLLOW_LINKS)) {
            StartCopy.setAside(copy);
        }
    }

    static boolean isWholeModel(Path folder) {
        return Files.isRegularFile(folder.resolve(CONFIG)) && !PeftConfig.isIn(folder);
    }

    private static Path copy(Path init, Path tokenizer, ModelUsage usage, Path run) throws IOException {
        Path copy = run.resolve(FOLDER);
        boolean unconverted = !KeptInputs.hasBegun(run)
                && StartOrigin.of(copy)
                        .filter(origin -> !origin.copyStamp().isEmpty())
                        .isPresent();
        if (unconverted || !isCopied(init.toString(), run)) {
            discard(init, copy);
            new StartOrigin(init.toString(), "", "").write(Files.createDirectories(run));
            try (ModelFolder folder = ModelFolder.open(StepName.of(init).isPresent() ? run.resolve(STEP) : init)) {
                ModelCard card = new ModelCard(
                        FOLDER,
                        List.of(folder.origin()),
                        List.of(),
                        RunLicence.kept(run).orElse(ModelLicence.NONE));
                new ModelExport(
                                new ModelExport.Settings(DType.F32, ModelExport.DEFAULT_SHARD_BYTES, tokenizer, card),
                                usage)
                        .export(folder.spec(), folder.source(), copy);
            }
            StartCopy.share(run);
        }
        Disk.delete(run.resolve(STEP));
        return copy;
    }

    private static boolean servesRollouts(Path init, Path tokenizer, ModelUsage.Chat chat) throws IOException {
        return tokenizer
                        .toAbsolutePath()
                        .normalize()
                        .equals(init.toAbsolutePath().normalize())
                && AnswerJudge.ends(init).contains(chat.endId());
    }
}
