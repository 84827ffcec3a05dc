package org.steelworks.gpu.plan;

import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunTraits;
import org.steelworks.core.spec.TrainSpec;

/**
 * The worst-case dimensions of one pass, which determine its memory together with the model. Pure.
 *
 * @param rows the number of rows computed at once
 * @param length the length of each row
 * @param tokens the tokens computed by the layers, which are fewer than rows x length if prompts are shared
 * @param logitRows the tokens computed by the head
 * @param usesEntropy whether the loss uses entropies, which need a second logit-sized chunk
 * @param hasReference whether each worker also holds the initial weights as a reference model
 * @param rolloutBatchSize the number of answers generated in one batch, or 0 without rollouts
 * @param hasExamples whether the pass may have sequences of different lengths
 */
public record PassShape(
        int rows,
        int length,
        long tokens,
        long logitRows,
        boolean usesEntropy,
        boolean hasReference,
        long rolloutBatchSize,
        boolean hasExamples) {
    private static final int FP32 = 4;
    private static final int BF16 = 2;

    /**
     * @param objective null for pretraining
     * @param length the sequence length
     */
    public static PassShape of(ModelSpec model, TrainSpec train, ObjectiveSpec objective, int length) {
        RunTraits traits = RunTraits.of(objective, train);
        boolean hasReference = traits.needsReferenceModel();
        if (traits.kind().readsPromptsOnly()) {
            ObjectiveSpec.Grpo grpo = objective.grpo();
            int rows = grpo.completions();
            long answerTokens = (long) rows * grpo.newTokens();
            // An environment that ignores its seed gives each episode another prompt.
            boolean sharesPrompt =
                    !model.feedForward().mixesPositions() && !grpo.feedback().hasEnvironment();
            long tokens = sharesPrompt ? grpo.promptTokens() + answerTokens : (long) rows * length;
            long rolloutBatchSize = (long) rows * RolloutRule.groupsPerBatch(model, train, grpo, train.microBatch());
            return new PassShape(
                    rows, length, tokens, answerTokens, grpo.entropy() != 0, hasReference, rolloutBatchSize, true);
        }
        // With precomputed reference log-probabilities, each pass has one pair. Assume no saving from its shared
        // prompt, which may be short.
        int rows = traits.precomputesReference() ? 2 : traits.sequencesPerSample() * train.microBatch();
        long sampledAnswers = traits.hasRollouts() ? rows : 0;
        return new PassShape(
                rows,
                length,
                (long) rows * length,
                (long) rows * length,
                false,
                hasReference,
                sampledAnswers,
                traits.kind().isFineTuning());
    }

    /** The bytes of the reference model or LoRA's frozen base, as they are stored on the run's device. */
    long referenceBytes(ParameterTable table, TrainSpec train) {
        if (table.spec().hasNf4Base()) {
            return new Nf4Plan(table.base(), train.precision()).weightBytesOn(train.device());
        }
        return hasReference || table.spec().hasLora() ? computeWeightBytes(table.base(), train.precision()) : 0;
    }

    /** The bytes of a quantized base that a GPU leaves in the host's memory. */
    static long baseBytesBesideGpu(ParameterTable table, TrainSpec train) {
        Nf4Plan base = new Nf4Plan(table.base(), train.precision());
        return table.spec().hasNf4Base() ? base.weightBytes() - base.weightBytesOn(TrainSpec.Device.CUDA) : 0;
    }

    /** The bytes of the layer that a quantized base has expanded, or 0. */
    static long expansionBytes(ParameterTable table, TrainSpec train) {
        return table.spec().hasNf4Base()
                ? new Nf4Plan(table.base(), train.precision()).expansionBytes(train.device())
                : 0;
    }

    /** The bytes of all weights in the compute dtype. */
    public static long computeWeightBytes(ParameterTable table, TrainSpec.Precision precision) {
        int matmulElementBytes = precision == TrainSpec.Precision.BF16_MIXED ? BF16 : FP32;
        long bytes = 0;
        for (FlatVector vector : table.vectors()) {
            bytes += vector.length() * (vector.kind().hasMatrixType() ? matmulElementBytes : FP32);
        }
        return bytes;
    }

    /** Bytes of the KV caches and logits of the answers that are generated together. */
    long rolloutBytes(ModelSpec model, TrainSpec train) {
        return DistillPlan.of(model, train)
                .map(distill -> distill.rolloutBytes(rows, length))
                .orElseGet(() -> RolloutRule.bytes(model, train, rolloutBatchSize / rows, rolloutBatchSize, length));
    }
}
