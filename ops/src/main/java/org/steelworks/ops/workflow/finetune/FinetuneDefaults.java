package org.steelworks.ops.workflow.finetune;

/** The hyperparameters from which {@code steel finetune} derives a recipe. */
final class FinetuneDefaults {
    static final int RANK = 16;
    static final int ALPHA = 32;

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
    static final double WEIGHT_DECAY = 0;
    static final double GRAD_CLIP = 1;

    static final double WARMUP_FRACTION = 0.05;

    /** The step count cannot be corrected during the decay, so a longer decay makes the end time less exact. */
    static final double DECAY_FRACTION = 0.5;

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

    static final double DPO_BETA = 0.1;
    static final double DPO_SFT_WEIGHT = 0.5;

    private FinetuneDefaults() {}
}
