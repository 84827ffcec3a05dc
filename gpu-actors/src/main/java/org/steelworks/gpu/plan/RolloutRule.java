package org.steelworks.gpu.plan;

import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;

/** How many groups of answers are generated in one batch. The bits depend on it, so the machine's memory has no say. Pure. */
public final class RolloutRule {
    /** For the KV caches and logits of a batch. A single group may take more. */
    private static final long BATCH_BYTES = 1L << 30;

    private RolloutRule() {}

    /** On a CPU with FMA. Otherwise libtorch generates the answers. */
    public static boolean usesCpuDecoder(ModelSpec model, TrainSpec train) {
        return train.device() == TrainSpec.Device.CPU && model.feedForward().isSwiGlu();
    }

    /** @param prompts of a micro-batch */
    public static int groups(ModelSpec model, ObjectiveSpec.Grpo grpo, int prompts) {
        long group = grpo.completions() * answerBytes(model, grpo.promptTokens() + grpo.newTokens());
        return (int) Math.max(1, Math.min(prompts, BATCH_BYTES / group));
    }

    /** The KV cache and the logits of one answer. */
    static long answerBytes(ModelSpec model, int positions) {
        long position = 2L * model.layers() * model.attention().kvWidth();
        return (position * positions + model.vocabSize()) * Float.BYTES;
    }
}
