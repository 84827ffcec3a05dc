package org.steelworks.gpu.plan;

import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.model.VectorKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * Chooses how many groups of completions are generated in one rollout batch. This affects the results, so it must not depend on
 * the machine's memory.
 */
public final class RolloutRule {
    /** Host memory for the logits of a batch, and on a CPU for its KV caches too. A single group may take more. */
    private static final long BATCH_BYTES = 1L << 30;

    private RolloutRule() {}

    /** Whether rollouts use the CPU decoder, provided that the CPU has FMA. Otherwise they use libtorch. The CPU decoder would need all of a quantized base expanded. */
    public static boolean usesCpuDecoder(ModelSpec model, TrainSpec train) {
        return train.device() == TrainSpec.Device.CPU && model.feedForward().isSwiGlu() && !model.hasNf4Base();
    }

    /** The bytes of the CPU decoder's copy of the weights. It reads the layers' own embeddings in place. */
    static long packedWeightBytes(ParameterTable table, TrainSpec.Precision precision) {
        long inPlace = table.vectors().stream()
                .filter(vector -> vector.kind() == VectorKind.LOOKUP)
                .mapToLong(FlatVector::length)
                .sum();
        return PassShape.computeWeightBytes(table, precision)
                - inPlace * (precision == TrainSpec.Precision.BF16_MIXED ? Short.BYTES : Float.BYTES);
    }

    /** @param prompts the number of prompts in a micro-batch */
    public static int groupsPerBatch(ModelSpec model, TrainSpec train, ObjectiveSpec.Grpo grpo, int prompts) {
        return groupsPerBatch(model, train, grpo.completions(), grpo.promptTokens() + grpo.newTokens(), prompts);
    }

    /** @param positions the maximum length of a prompt with one of its completions */
    public static int groupsPerBatch(ModelSpec model, TrainSpec train, int completions, int positions, int prompts) {
        long hostCacheBytes = train.device() == TrainSpec.Device.CUDA
                ? 0
                : plan(model, train, positions).cacheBytes(positions);
        long bytesPerGroup = completions * (hostCacheBytes + logitBytes(model));
        return (int) Math.max(1, Math.min(prompts, BATCH_BYTES / bytesPerGroup));
    }

    /**
     * The device memory needed to generate {@code completions} sequences of {@code positions} tokens each, including the
     * prompt. Each of the {@code prompts} also has a snapshot of the layers that forget.
     */
    static long bytes(ModelSpec model, TrainSpec train, long prompts, long completions, int positions) {
        DecodingPlan plan = plan(model, train, positions);
        long caches = completions * plan.cacheBytes(positions) + prompts * plan.snapshotBytes(positions);
        return train.device() == TrainSpec.Device.CUDA && completions > 0
                ? caches
                        + plan.replacedStateBytes(caches, completions)
                        + plan.joinedAdapterBytes()
                        + plan.passBytes(Math.max(completions, positions), completions, positions)
                : caches + completions * logitBytes(model);
    }

    private static long logitBytes(ModelSpec model) {
        return (long) model.vocabSize() * Float.BYTES;
    }

    private static DecodingPlan plan(ModelSpec model, TrainSpec train, int positions) {
        return new DecodingPlan(model, train.device(), train.precision(), positions);
    }
}
