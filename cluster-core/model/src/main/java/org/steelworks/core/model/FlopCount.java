package org.steelworks.core.model;

import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;

/**
 * Counts the FLOPs of the matrix products in training. A backward pass costs twice its forward pass. The embedding
 * lookup is free, causal attention counts half of the attention matrix, and an expert of softmoe_v2 or v3 is counted
 * per slot rather than per token. Activation recomputation is not counted, since it does not advance training.
 *
 * <p>A step's {@code mfu} is this count for {@code global_batch} sequences, divided by the step time, the number of
 * members and one member's peak rate. Workers measure the peak in the run's precision when they open the run
 * ({@code GemmRate}), and the highest measurement is used.
 */
public final class FlopCount {
    /** FLOPs per multiply-accumulate (MAC): two each for the forward matmul and the two backward matmuls. */
    private static final int PER_MULTIPLICATION = 6;

    /** FLOPs per multiply-accumulate with frozen weights, which skip the weight-gradient matmul. */
    private static final int PER_FROZEN_MULTIPLICATION = 4;

    private FlopCount() {}

    /** Returns the FLOPs of the forward and backward pass for one sequence of {@code tokens} inputs. */
    public static double ofSequence(ModelSpec model, int tokens) {
        ParameterTable trained = ParameterTable.of(model);
        ParameterTable table = trained.base();
        double projections = (double) tokens * (table.length(LayerPart.QKV) + table.length(LayerPart.OUTPUT));
        double attention = (double) tokens * tokens * model.attention().queryWidth();
        double head = (double) tokens * model.vocabSize() * model.hiddenSize();
        if (model.hasLora()) {
            return PER_FROZEN_MULTIPLICATION * (model.layers() * (projections + feedForward(table, tokens)) + head)
                    + PER_MULTIPLICATION * (model.layers() * attention + (double) tokens * trained.elements());
        }
        return PER_MULTIPLICATION * (model.layers() * (projections + attention + feedForward(table, tokens)) + head);
    }

    private static double feedForward(ParameterTable table, double tokens) {
        FeedForwardSpec spec = table.spec().feedForward();
        double experts = (double) table.length(LayerPart.MLP_IN) + table.length(LayerPart.MLP_OUT);
        double routing = (double) table.length(LayerPart.ROUTER) + table.length(LayerPart.PHI);
        // Soft MoE's routing logits, dispatch and combine are three matmuls of equal cost.
        return spec.mixesPositions()
                ? 3 * tokens * routing + spec.slotsPerExpert() * experts
                : tokens * (routing + experts);
    }
}
