package org.steelworks.ops.jobs.finetune;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.ModelCard;
import org.steelworks.checkpoint.huggingface.ModelExport;
import org.steelworks.checkpoint.huggingface.ModelUsage;
import org.steelworks.checkpoint.huggingface.PeftConfig;
import org.steelworks.core.tensor.DType;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.eval.inference.TrainedPrompt;
import org.steelworks.ops.jobs.files.StartingModel;

/** The weights that a fine-tuning run begins with. Blocks on the disk. */
final class TuningStart {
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
        if (Files.isRegularFile(init.resolve(CONFIG))
                && !PeftConfig.isIn(init)
                && (rollouts == null || servesRollouts(init, tokenizer, usage.chat()))) {
            return init;
        }
        Path copy = run.resolve(FOLDER);
        if (!Files.isRegularFile(copy.resolve(CONFIG))) {
            try (ModelFolder folder = ModelFolder.open(init)) {
                ModelCard card = new ModelCard(FOLDER, List.of(folder.origin()), List.of());
                new ModelExport(
                                new ModelExport.Settings(DType.F32, ModelExport.DEFAULT_SHARD_BYTES, tokenizer, card),
                                usage)
                        .export(folder.spec(), folder.source(), copy);
            }
        }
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
