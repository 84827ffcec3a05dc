package org.steelworks.gpu.plan;

import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * Chooses how many GRPO groups are generated in one rollout batch. This affects the results, so it must not depend on
 * the machine's memory.
 */
public final class RolloutRule {
    /** Host memory for the logits of a batch, and on a CPU for its KV caches too. A single group may take more. */
    private static final long BATCH_BYTES = 1L << 30;

    private RolloutRule() {}

    /** Whether rollouts use the CPU decoder, provided that the CPU has FMA. Otherwise they use libtorch. */
    public static boolean usesCpuDecoder(ModelSpec model, TrainSpec train) {
        return train.device() == TrainSpec.Device.CPU && model.feedForward().isSwiGlu();
    }

    /** @param prompts the number of prompts in a micro-batch */
    public static int groupsPerBatch(ModelSpec model, TrainSpec train, ObjectiveSpec.Grpo grpo, int prompts) {
        int hostCachePositions = train.device() == TrainSpec.Device.CUDA ? 0 : grpo.promptTokens() + grpo.newTokens();
        long bytesPerGroup = grpo.completions() * bytesPerCompletion(plan(model, train), hostCachePositions);
        return (int) Math.max(1, Math.min(prompts, BATCH_BYTES / bytesPerGroup));
    }

    /**
     * The device memory needed to generate {@code completions} sequences of {@code positions} tokens each, including the
     * prompt.
     */
    static long bytes(ModelSpec model, TrainSpec train, long completions, int positions) {
        DecodingPlan plan = plan(model, train);
        return train.device() == TrainSpec.Device.CUDA && completions > 0
                ? plan.cacheBytes(completions * positions)
                        + plan.passBytes(Math.max(completions, positions), completions, positions)
                : completions * bytesPerCompletion(plan, positions);
    }

    /** The KV cache and the logits of one answer. */
    private static long bytesPerCompletion(DecodingPlan plan, int positions) {
        return plan.cacheBytes(positions) + (long) plan.model().vocabSize() * Float.BYTES;
    }

    private static DecodingPlan plan(ModelSpec model, TrainSpec train) {
        return new DecodingPlan(model, train.device(), train.precision());
    }
}
