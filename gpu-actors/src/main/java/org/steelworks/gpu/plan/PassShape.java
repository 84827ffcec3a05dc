package org.steelworks.gpu.plan;

import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.model.VectorKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * What the memory of one pass through the model depends on besides the model: the longest rows that may come. Pure.
 *
 * @param rows computed at once
 * @param length positions of each
 * @param entropies whether the loss knows them, which takes a second chunk as large as the logits
 * @param compares whether each worker has the weights that the run began with, too
 * @param written longest answer that the model writes, 0 where it writes none
 */
record PassShape(int rows, int length, boolean entropies, boolean compares, int written) {
    private static final int FP32 = 4;
    private static final int BF16 = 2;

    /**
     * @param objective null for plain text
     * @param length positions of a sequence
     */
    static PassShape of(TrainSpec train, ObjectiveSpec objective, int length) {
        if (objective == null) {
            return new PassShape(train.microBatch(), length, false, false, 0);
        }
        ObjectiveSpec.Grpo grpo = objective.grpo();
        if (grpo != null) {
            return new PassShape(
                    grpo.completions(), length, grpo.entropy() != 0, objective.needsStart(), grpo.newTokens());
        }
        int each = objective.dpo() == null ? 1 : 2;
        return new PassShape(each * train.microBatch(), length, false, objective.needsStart(), 0);
    }

    /** Bytes of the weights that the run began with, as a pass reads them. */
    long reference(ParameterTable table, TrainSpec train) {
        return compares ? computeWeights(table, train) : 0;
    }

    /** Bytes of all weights as a pass reads them. */
    static long computeWeights(ParameterTable table, TrainSpec train) {
        int matmul = train.precision() == TrainSpec.Precision.BF16_MIXED ? BF16 : FP32;
        long bytes = 0;
        for (FlatVector vector : table.vectors()) {
            bytes += vector.length() * (vector.kind() == VectorKind.MATMUL ? matmul : FP32);
        }
        return bytes;
    }

    /** Bytes of the keys and values of a prompt's answers while they are written, and of their logits. */
    long answers(ModelSpec model) {
        long position = 2L
                * model.layers()
                * model.attention().kvHeads()
                * model.attention().headSize();
        return written == 0 ? 0 : rows * (position * length + model.vocabSize()) * FP32;
    }
}
