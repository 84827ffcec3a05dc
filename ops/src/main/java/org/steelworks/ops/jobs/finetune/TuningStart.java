package org.steelworks.ops.jobs.finetune;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.ModelCard;
import org.steelworks.checkpoint.huggingface.ModelExport;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.checkpoint.huggingface.ModelUsage;
import org.steelworks.checkpoint.huggingface.PeftConfig;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.io.Disk;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.eval.inference.TrainedPrompt;
import org.steelworks.ops.jobs.files.RunLicence;
import org.steelworks.ops.jobs.files.StartingModel;

/** The weights that a fine-tuning run begins with. Blocks on the disk. */
public final class TuningStart {
    /** The folder in a run's own that holds the state of {@code model.init: RUN@STEP} until the start is copied from it. */
    public static final String STEP = "start.step";

    private static final String FOLDER = AdaptedModel.START;
    private static final String CONFIG = "config.json";

    private TuningStart() {}

    /**
     * A Hugging Face folder with the weights: the named one, or a copy of what a run or checkpoint has now, which is made once in
     * the run's folder, so that the run keeps its start whatever happens to the other.
     *
     * @param rollouts the run's prompt where workers on any machine generate answers, else null. They find the tokenizer and the
     *     token that ends an answer in the folder
     */
    static Path weights(StartingModel start, Path run, TrainedPrompt rollouts) throws IOException {
        Path init = Path.of(start.model().init());
        Path tokenizer = start.tokenizer();
        ModelUsage usage = rollouts == null ? ModelUsage.PRETRAINED : rollouts.usage(tokenizer);
        if (isWholeModel(init) && (rollouts == null || servesRollouts(init, tokenizer, usage.chat()))) {
            return init;
        }
        return copy(init, tokenizer, usage, run);
    }

    /** A pretraining run that starts from an adapter, a checkpoint or a run gets such a copy too. */
    static RunSpec ofPretraining(RunSpec spec, Path run) throws IOException {
        Path init = spec.model().init() == null ? null : Path.of(spec.model().init());
        if (init != null
                && (PeftConfig.isIn(init)
                        || StepName.of(init).isPresent()
                        || Files.exists(init.resolve(Manifest.FILE))
                        || Files.isDirectory(init.resolve(CheckpointLocation.FOLDER)))
                && !isWholeModel(init)) {
            copy(init, null, ModelUsage.PRETRAINED, run);
        }
        return asPrepared(spec, run);
    }

    /** The same without making the copy. */
    static RunSpec asPrepared(RunSpec spec, Path run) {
        boolean copied = spec.model().init() != null
                && !isWholeModel(Path.of(spec.model().init()))
                && isWholeModel(run.resolve(FOLDER));
        return copied ? spec.withInit(run.resolve(FOLDER).toString()) : spec;
    }

    /** Whether a run has its own copy of its starting weights. */
    public static boolean isCopied(Path run) {
        return isWholeModel(run.resolve(FOLDER));
    }

    private static boolean isWholeModel(Path folder) {
        return Files.isRegularFile(folder.resolve(CONFIG)) && !PeftConfig.isIn(folder);
    }

    private static Path copy(Path init, Path tokenizer, ModelUsage usage, Path run) throws IOException {
        Path copy = run.resolve(FOLDER);
        if (!Files.isRegularFile(copy.resolve(CONFIG))) {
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
