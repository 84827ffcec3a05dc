package org.steelworks.ops.workflow.finetune;

/** The hyperparameters from which {@code steel finetune} derives a recipe. */
final class FinetuneDefaults {
    static final int RANK = 16;
    /** The rank at which the rate for episodes was measured. */
    static final int EPISODE_RANK = 8;

    static final int ALPHA_PER_RANK = 2;

    /** The hidden size to which the learning rates refer. */
    static final double BASE_HIDDEN_SIZE = 576;

    static final double LORA_RATE = 6e-4;
    static final double FULL_RATE = 1e-4;
    static final double TINY_MODEL_RATE = 2e-3;
    static final double UPPER_LAYERS_RATE_FACTOR = 2;
    static final double DPO_LORA_RATE_FACTOR = 1.0 / 4;

    /** In a short GRPO run, few groups have a non-zero advantage, so LoRA needs a higher rate than for DPO. */
    static final double GRPO_LORA_RATE_FACTOR = 1.0 / 2;

    static final double DPO_AND_GRPO_FULL_RATE_FACTOR = 1.0 / 10;
    /**
     * Gives 4e-5 for a width of 1,024. Granite 4.0 350M learnt to use a tool at that rate, and stopped answering after one step at 3e-4.
     */
    static final double EPISODE_LORA_RATE_FACTOR = 0.088;

    static final double EPISODE_FULL_RATE_FACTOR = 1.0 / 40;
    static final double WEIGHT_DECAY = 0;
    static final double GRAD_CLIP = 1;

    static final double WARMUP_FRACTION = 0.05;

    /** The step count cannot be corrected during the decay, so a longer decay makes the end time less exact. */
    static final double DECAY_FRACTION = 0.5;

    /** A run of episodes has few steps at a low rate, so it keeps that rate for longer. */
    static final double EPISODE_DECAY_FRACTION = 0.2;

    static final double FINAL_RATE_FACTOR = 0.02;

    /**
     * The step count that the batch size is chosen for. In a short run, many small batches train better than a few
     * large ones.
     */
    static final int TARGET_STEPS = 200;

    /** A run with fewer steps learns little. It gets half of {@link #MIN_BATCH}, and then a warning. */
    static final int MIN_STEPS = 40;

    static final int MIN_BATCH = 4;
    static final int MAX_BATCH = 32;

    static final int SFT_EPOCHS = 3;
    static final int SHORT_ANSWER_EPOCHS = 5;
    static final int DPO_EPOCHS = 2;
    static final int GRPO_EPOCHS = 10;
    static final int DOCUMENT_EPOCHS = 2;

    /** The limit of a run's tasks if each epoch gives its rows other seeds. */
    static final int ENDLESS_TASKS = 100_000;

    static final int MIN_VALIDATION_EPISODES = 32;

    static final double DPO_BETA = 0.1;
    static final double DPO_SFT_WEIGHT = 0.5;

    private FinetuneDefaults() {}

    static int rank(boolean hasEpisodes) {
        return hasEpisodes ? EPISODE_RANK : RANK;
    }
}
