package org.steelworks.gpu.plan;

import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;

/** How many groups of answers are generated in one batch. The bits depend on it, so the machine's memory has no say. Pure. */
public final class RolloutRule {
    /** Host memory for the logits of a batch, and on a CPU for its KV caches too. A single group may take more. */
    private static final long BATCH_BYTES = 1L << 30;

    private RolloutRule() {}

    /** On a CPU with FMA. Otherwise libtorch generates the answers. */
    public static boolean usesCpuDecoder(ModelSpec model, TrainSpec train) {
        return train.device() == TrainSpec.Device.CPU && model.feedForward().isSwiGlu();
    }

    /** @param prompts of a micro-batch */
    public static int groups(ModelSpec model, TrainSpec train, ObjectiveSpec.Grpo grpo, int prompts) {
        int onHost = train.device() == TrainSpec.Device.CUDA ? 0 : grpo.promptTokens() + grpo.newTokens();
        long group = grpo.completions() * answerBytes(plan(model, train), onHost);
        return (int) Math.max(1, Math.min(prompts, BATCH_BYTES / group));
    }

    /** What the run's device needs for so many answers, each of {@code positions} with its prompt. */
    static long bytes(ModelSpec model, TrainSpec train, long answers, int positions) {
        DecodingPlan plan = plan(model, train);
        return train.device() == TrainSpec.Device.CUDA && answers > 0
                ? plan.cacheBytes(answers * positions)
                        + plan.passBytes(Math.max(answers, positions), answers, positions)
                : answers * answerBytes(plan, positions);
    }

    /** The KV cache and the logits of one answer. */
    private static long answerBytes(DecodingPlan plan, int positions) {
        return plan.cacheBytes(positions) + (long) plan.model().vocabSize() * Float.BYTES;
    }

    private static DecodingPlan plan(ModelSpec model, TrainSpec train) {
        return new DecodingPlan(model, train.device(), train.precision());
    }
}
