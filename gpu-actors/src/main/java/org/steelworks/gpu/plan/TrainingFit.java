package org.steelworks.gpu.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunTraits;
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
    private static final double MAX_RELATIVE_ERROR = 0.25;

    private static final int SUGGESTED_RANK = 16;

    /** The estimated peak. It excludes partial sums, which move to the host if they do not fit. */
    public long bytes() {
        return plan(length, headChunkRows).total();
    }

    /** Whether the worker fits with a safety margin for estimation error. Use this when choosing settings. */
    public boolean fits(GpuBudget gpu) {
        return bytesWithMargin() <= gpu.usableBytes();
    }

    /** The peak with a margin for the estimate's error. */
    public long bytesWithMargin() {
        DevicePlan plan = plan(length, headChunkRows);
        return plan.total() + (long) (MAX_RELATIVE_ERROR * plan.activations());
    }

    /** Returns a message with the sizes and a remedy if the estimate exceeds the free memory. */
    public Optional<String> shortageMessage(GpuBudget gpu) {
        long teacher = DistillPlan.weightBytes(train);
        String worker = teacher == 0 ? "a worker" : "with a teacher of " + GpuBudget.formatSize(teacher) + ", a worker";
        if (traits().kind().readsPromptsOnly()) {
            worker = "with a rollout batch of " + rolloutRows(train) + " answers, " + worker;
        }
        return bytes() <= gpu.freeBytes()
                ? Optional.empty()
                : Optional.of(worker + " needs about " + gpu.shortageMessage(bytes(), remedy(gpu)));
    }

    /**
     * Returns the {@link #shortageMessage} message only if the run exceeds the free memory even under the most optimistic
     * estimate.
     *
     * @param knownLength a sequence length that the fine-tuning data is known to reach, or 0
     */
    public Optional<String> rejectionReason(GpuBudget gpu, int knownLength) {
        // The LM head may skip prompt tokens.
        DevicePlan plan = traits().kind().isFineTuning() ? plan(knownLength, 1) : plan(length, headChunkRows);
        double minBytes = plan.weights()
                + plan.teacher()
                + plan.gradients()
                + (1 - MAX_RELATIVE_ERROR) * minActivationFraction() * plan.activations();
        return minBytes > gpu.freeBytes() ? shortageMessage(gpu) : Optional.empty();
    }

    /**
     * The fraction of the activations that is certainly needed. Rollouts may end at once, and the rows of a DPO
     * pair may share nearly all tokens.
     */
    private double minActivationFraction() {
        return PassShape.of(table.spec(), train, objective, length).rolloutBatchSize() > 0
                ? 0
                : 1.0 / traits().sequencesPerSample();
    }

    private long rolloutRows(TrainSpec candidate) {
        return PassShape.of(table.spec(), candidate, objective, length).rolloutBatchSize();
    }

    private RunTraits traits() {
        return RunTraits.of(objective, train);
    }

    private DevicePlan plan(int positions, int logitRows) {
        return DevicePlan.of(table, train, 1, positions, objective, logitRows, 0);
    }

    /** Suggests settings that make the run fit, or returns null if there are none. */
    private String remedy(GpuBudget gpu) {
        TrainSpec.Precision lowestPrecision =
                gpu.canSwitchToBf16(train.precision()) ? TrainSpec.Precision.BF16_MIXED : train.precision();
        for (TrainSpec.Precision precision : List.of(train.precision(), lowestPrecision)) {
            for (int recomputeLayers :
                    List.of(train.recomputeLayers(), table.spec().layers())) {
                for (int microBatch = train.microBatch(); microBatch > 0; microBatch--) {
                    if (train.leafSequences() % microBatch == 0) {
                        TrainSpec candidate = train.withMicroBatching(precision, microBatch, recomputeLayers);
                        if (with(candidate, length).fits(gpu)) {
                            return "set " + String.join(", ", changes(candidate))
                                    + (rolloutRows(candidate) < rolloutRows(train)
                                            ? ", for a rollout batch of " + rolloutRows(candidate)
                                            : "");
                        }
                    }
                }
            }
        }
        return suggestSmallerWorkload(
                gpu, train.withMicroBatching(lowestPrecision, 1, table.spec().layers()));
    }

    /**
     * Suggests a smaller workload if even the most memory-saving settings do not fit. Returns null if nothing helps.
     */
    private String suggestSmallerWorkload(GpuBudget gpu, TrainSpec minMemorySpec) {
        List<String> changes = changes(minMemorySpec);
        String extraAdvice = changes.isEmpty() ? "" : ", and set " + String.join(", ", changes);
        DevicePlan plan = with(minMemorySpec, length).plan(length, headChunkRows);
        if (plan.weights() + plan.gradients() < gpu.usableBytes()
                && traits().kind().readsPromptsOnly()) {
            return "lower grpo.completions or grpo.new_tokens" + extraAdvice;
        }
        for (int shorter = length / 2; shorter > 0; shorter /= 2) {
            if (with(minMemorySpec, shorter).fits(gpu)) {
                return "lower data.sequence_length to " + shorter + extraAdvice;
            }
        }
        boolean loraHelps = traits().kind().isFineTuning()
                && !table.spec().hasLora()
                && PassShape.computeWeightBytes(table, minMemorySpec.precision()) + plan.teacher() < gpu.usableBytes();
        if (loraHelps) {
            return "train a LoRA adapter with lora.rank=" + SUGGESTED_RANK + extraAdvice;
        }
        ModelSpec model = table.spec();
        LoraSpec lora = model.hasLora() ? model.lora() : LoraSpec.allLinear(model, SUGGESTED_RANK, SUGGESTED_RANK);
        ParameterTable quantized = ParameterTable.of(model.withLora(lora.withBase(LoraSpec.BaseFormat.NF4)));
        if ((model.hasLora() || traits().kind().isFineTuning())
                && new TrainingFit(quantized, minMemorySpec, length, objective, headChunkRows).fits(gpu)) {
            return "train a LoRA adapter on 4-bit weights with "
                    + (model.hasLora() ? "" : "lora.rank=" + SUGGESTED_RANK + " and ") + "lora.base=nf4" + extraAdvice;
        }
        return plan.teacher() > 0 ? "use a smaller distill.teacher, a smaller model or a larger GPU" : null;
    }

    private TrainingFit with(TrainSpec candidate, int positions) {
        return new TrainingFit(table, candidate, positions, objective, headChunkRows);
    }

    private List<String> changes(TrainSpec candidate) {
        List<String> changes = new ArrayList<>();
        if (candidate.precision() != train.precision()) {
            changes.add("train.precision=" + candidate.precision().key());
        }
        if (candidate.microBatch() != train.microBatch()) {
            changes.add("train.micro_batch=" + candidate.microBatch());
            changes.add("train.accumulate=" + candidate.accumulate());
        }
        if (candidate.recomputeLayers() != train.recomputeLayers()) {
            changes.add("train.recompute_layers=" + candidate.recomputeLayers());
        }
        return changes;
    }
}
