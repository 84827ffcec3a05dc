package org.steelworks.gpu.plan;

import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.model.VectorKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.TrainSpec;

/**
 * The worst-case dimensions of one pass, which determine its memory together with the model. Pure.
 *
 * @param rows the number of rows computed at once
 * @param length the length of each row
 * @param tokens the tokens computed by the layers, which are fewer than rows x length if prompts are shared
 * @param logits the tokens computed by the head
 * @param entropies whether the loss uses entropies, which need a second logit-sized chunk
 * @param hasReference whether each worker also holds the initial weights as a reference model
 * @param generated the number of answers generated in one batch, or 0 without rollouts
 */
record PassShape(
        int rows, int length, long tokens, long logits, boolean entropies, boolean hasReference, long generated) {
    private static final int FP32 = 4;
    private static final int BF16 = 2;

    /**
     * @param objective null for pretraining
     * @param length the sequence length
     */
    static PassShape of(ModelSpec model, TrainSpec train, ObjectiveSpec objective, int length) {
        boolean hasReference = objective != null && objective.needsStartingWeights();
        if (objective != null && objective.kind() == RunKind.GRPO) {
            ObjectiveSpec.Grpo grpo = objective.grpo();
            int rows = grpo.completions();
            long answerTokens = (long) rows * grpo.newTokens();
            long tokens =
                    model.feedForward().mixesPositions() ? (long) rows * length : grpo.promptTokens() + answerTokens;
            long generated = (long) rows * RolloutRule.groups(model, train, grpo, train.microBatch());
            return new PassShape(rows, length, tokens, answerTokens, grpo.entropy() != 0, hasReference, generated);
        }
        // With precomputed reference log-probabilities, each pass has one pair. Assume no saving from its shared
        // prompt, which may be short.
        int rows = objective == null || objective.kind() != RunKind.DPO
                ? train.microBatch()
                : hasReference ? 2 * train.microBatch() : 2;
        return new PassShape(rows, length, (long) rows * length, (long) rows * length, false, hasReference, 0);
    }

    /** The bytes of the reference model or LoRA's frozen base, in the compute dtype. */
    long referenceBytes(ParameterTable table, TrainSpec train) {
        return hasReference || table.spec().hasLora() ? computeWeights(table.base(), train.precision()) : 0;
    }

    /** The bytes of all weights in the compute dtype. */
    static long computeWeights(ParameterTable table, TrainSpec.Precision precision) {
        int matmul = precision == TrainSpec.Precision.BF16_MIXED ? BF16 : FP32;
        long bytes = 0;
        for (FlatVector vector : table.vectors()) {
            bytes += vector.length() * (vector.kind() == VectorKind.MATMUL ? matmul : FP32);
        }
        return bytes;
    }

    /** Bytes of the KV caches and logits of the answers that are generated together. */
    long rolloutBytes(ModelSpec model, TrainSpec train) {
        return RolloutRule.bytes(model, train, generated, length);
    }
}
