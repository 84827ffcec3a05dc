package org.steelworks.checkpoint.huggingface;

import java.nio.file.Files;
import java.nio.file.Path;

/** How a path stores a model. Only the names of its files decide, so the model may still be incomplete or damaged. */
public enum ModelKind {
    /** A PEFT adapter. */
    ADAPTER,
    /** A Hugging Face folder with a {@code config.json}. */
    CONFIGURED,
    /** Hugging Face weights whose architecture must come from elsewhere. */
    BARE_WEIGHTS,
    /** Any other path. It may be a checkpoint, a folder of checkpoints or a run's folder. */
    CHECKPOINTS;

    public static ModelKind of(Path path) {
        if (PeftConfig.isIn(path)) {
            return ADAPTER;
        }
        if (Files.isRegularFile(path.resolve("config.json"))) {
            return CONFIGURED;
        }
        boolean hasWeights = Files.isRegularFile(path.resolve(ShardPlan.SINGLE_FILE))
                || Files.isRegularFile(path.resolve(ShardPlan.INDEX_FILE));
        return hasWeights ? BARE_WEIGHTS : CHECKPOINTS;
    }

    /** Whether the folder has the configuration of a model or an adapter. */
    public boolean hasConfiguration() {
        return this == ADAPTER || this == CONFIGURED;
    }
}
