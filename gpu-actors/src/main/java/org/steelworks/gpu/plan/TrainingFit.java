package org.steelworks.gpu.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.TrainSpec;

/**
 * Checks whether a run's worker fits a GPU, and finds settings that would make it fit. Pure.
 *
 * @param length the maximum sequence length
 * @param objective null for pretraining
 * @param headChunkRows the number of logit rows materialized at a time
 */
public record TrainingFit(
        ParameterTable table, TrainSpec train, int length, ObjectiveSpec objective, int headChunkRows) {
    /** The assumed maximum relative error of the activation estimate. */
    private static final double ERROR = 0.25;

    /** The estimated peak. It excludes partial sums, which move to the host if they do not fit. */
    public long bytes() {
        return plan(length, headChunkRows).total();
    }

    /** Whether the worker fits with a safety margin for estimation error. Use this when choosing settings. */
    public boolean fits(GpuBudget gpu) {
        return plannedBytes() <= gpu.usableBytes();
    }

    /** The peak with a margin for the estimate's error. */
    public long plannedBytes() {
        DevicePlan plan = plan(length, headChunkRows);
        return plan.total() + (long) (ERROR * plan.activations());
    }

    /** Returns a message with the sizes and a remedy if the estimate exceeds the free memory. */
    public Optional<String> shortage(GpuBudget gpu) {
        return bytes() <= gpu.freeBytes()
                ? Optional.empty()
                : Optional.of("a worker needs about " + gpu.shortage(bytes(), remedy(gpu)));
    }

    /**
     * Returns the {@link #shortage} message only if the run exceeds the free memory even under the most optimistic
     * estimate.
     *
     * @param knownLength a sequence length that the fine-tuning data is known to reach, or 0
     */
    public Optional<String> refusal(GpuBudget gpu, int knownLength) {
        // The LM head may skip prompt tokens.
        DevicePlan plan = objective == null ? plan(length, headChunkRows) : plan(knownLength, 1);
        double minBytes = plan.weights() + plan.gradients() + (1 - ERROR) * certainShare() * plan.activations();
        return minBytes > gpu.freeBytes() ? shortage(gpu) : Optional.empty();
    }

    /**
     * The fraction of the activations that is certainly needed. GRPO answers may end at once, and the rows of a DPO
     * pair may share nearly all tokens.
     */
    private double certainShare() {
        if (objective == null) {
            return 1;
        }
        return objective.kind() == RunKind.GRPO ? 0 : 1.0 / objective.rows();
    }

    private DevicePlan plan(int positions, int logitRows) {
        return DevicePlan.of(table, train, 1, positions, objective, logitRows, 0);
    }

    /** Suggests settings that make the run fit, or returns null if there are none. */
    private String remedy(GpuBudget gpu) {
        TrainSpec.Precision narrowest =
                gpu.canSwitchToBf16(train.precision()) ? TrainSpec.Precision.BF16_MIXED : train.precision();
        for (TrainSpec.Precision precision : List.of(train.precision(), narrowest)) {
            for (int recomputed : List.of(train.recomputeLayers(), table.spec().layers())) {
                for (int micro = train.microBatch(); micro > 0; micro--) {
                    if (train.leafSequences() % micro == 0) {
                        TrainSpec other = train.withPass(precision, micro, recomputed);
                        if (with(other, length).fits(gpu)) {
                            return "set " + String.join(", ", changes(other));
                        }
                    }
                }
            }
        }
        return smallerWork(gpu, train.withPass(narrowest, 1, table.spec().layers()));
    }

    /**
     * Suggests a smaller workload if even the most memory-saving settings do not fit. Returns null if nothing helps.
     */
    private String smallerWork(GpuBudget gpu, TrainSpec leanest) {
        List<String> changes = changes(leanest);
        String also = changes.isEmpty() ? "" : ", and set " + String.join(", ", changes);
        DevicePlan plan = with(leanest, length).plan(length, headChunkRows);
        if (plan.weights() + plan.gradients() < gpu.usableBytes()
                && objective != null
                && objective.kind() == RunKind.GRPO) {
            return "lower grpo.completions or grpo.new_tokens" + also;
        }
        for (int shorter = length / 2; shorter > 0; shorter /= 2) {
            if (with(leanest, shorter).fits(gpu)) {
                return "lower data.sequence_length to " + shorter + also;
            }
        }
        boolean loraHelps = objective != null
                && !table.spec().hasLora()
                && PassShape.computeWeights(table, leanest.precision()) < gpu.usableBytes();
        return loraHelps ? "train a LoRA adapter with lora.rank=16" + also : null;
    }

    private TrainingFit with(TrainSpec other, int positions) {
        return new TrainingFit(table, other, positions, objective, headChunkRows);
    }

    private List<String> changes(TrainSpec other) {
        List<String> changes = new ArrayList<>();
        if (other.precision() != train.precision()) {
            changes.add("train.precision=" + other.precision().key());
        }
        if (other.microBatch() != train.microBatch()) {
            changes.add("train.micro_batch=" + other.microBatch());
            changes.add("train.accumulate=" + other.accumulate());
        }
        if (other.recomputeLayers() != train.recomputeLayers()) {
            changes.add("train.recompute_layers=" + other.recomputeLayers());
        }
        return changes;
    }
}
