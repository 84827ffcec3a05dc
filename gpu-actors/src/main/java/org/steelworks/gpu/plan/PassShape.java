package org.steelworks.gpu.plan;

import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.model.VectorKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.TrainSpec;

/**
 * What the memory of one pass through the model depends on besides the model: the longest rows that may come. Pure.
 *
 * @param rows computed at once
 * @param length positions of each
 * @param tokens that the layers compute; fewer than the rows have where these share a prompt
 * @param logits tokens that the head computes
 * @param entropies whether the loss knows them, which takes a second chunk as large as the logits
 * @param compares whether each worker has the weights that the run began with, too
 * @param generated answers that are generated in one batch, 0 where the model generates none
 */
record PassShape(int rows, int length, long tokens, long logits, boolean entropies, boolean compares, long generated) {
    private static final int FP32 = 4;
    private static final int BF16 = 2;

    /**
     * @param objective null for plain text
     * @param length positions of a sequence
     */
    static PassShape of(ModelSpec model, TrainSpec train, ObjectiveSpec objective, int length) {
        boolean compares = objective != null && objective.needsStart();
        if (objective != null && objective.kind() == RunKind.GRPO) {
            ObjectiveSpec.Grpo grpo = objective.grpo();
            int rows = grpo.completions();
            long answers = (long) rows * grpo.newTokens();
            long tokens = model.feedForward().mixesPositions() ? (long) rows * length : grpo.promptTokens() + answers;
            long generated = (long) rows * RolloutRule.groups(model, train, grpo, train.microBatch());
            return new PassShape(rows, length, tokens, answers, grpo.entropy() != 0, compares, generated);
        }
        // with stored reference values a pass has one pair, whose prompt may be short
        int rows = objective == null || objective.kind() != RunKind.DPO
                ? train.microBatch()
                : compares ? 2 * train.microBatch() : 2;
        return new PassShape(rows, length, (long) rows * length, (long) rows * length, false, compares, 0);
    }

    /** Bytes of the weights that the run began with, as a pass reads them: the reference, or LoRA's frozen base. */
    long reference(ParameterTable table, TrainSpec train) {
        return compares || table.spec().hasLora() ? computeWeights(table.base(), train.precision()) : 0;
    }

    /** Bytes of all weights as a pass reads them. */
    static long computeWeights(ParameterTable table, TrainSpec.Precision precision) {
        int matmul = precision == TrainSpec.Precision.BF16_MIXED ? BF16 : FP32;
        long bytes = 0;
        for (FlatVector vector : table.vectors()) {
            bytes += vector.length() * (vector.kind() == VectorKind.MATMUL ? matmul : FP32);
        }
        return bytes;
    }

    /** Bytes of the KV caches and logits of the answers that are generated together. */
    long answers(ModelSpec model, TrainSpec train) {
        return RolloutRule.bytes(model, train, generated, length);
    }
}
