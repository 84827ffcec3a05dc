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
    private static final int FLOPS_PER_MAC = 6;

    /** FLOPs per multiply-accumulate with frozen weights, which skip the weight-gradient matmul. */
    private static final int FLOPS_PER_FROZEN_MAC = 4;

    private FlopCount() {}

    /** Returns the FLOPs of the forward and backward pass for one sequence of {@code tokens} inputs. */
    public static double ofSequence(ModelSpec model, int tokens) {
        ParameterTable trainable = ParameterTable.of(model);
        ParameterTable table = trainable.base();
        double projectionMacs = (double) tokens * (table.length(LayerPart.QKV) + table.length(LayerPart.OUTPUT));
        double attentionMacs = (double) tokens * tokens * model.attention().queryWidth();
        double lmHeadMacs = (double) tokens * model.vocabSize() * model.hiddenSize();
        if (model.hasLora()) {
            return FLOPS_PER_FROZEN_MAC
                            * (model.layers() * (projectionMacs + feedForwardMacs(table, tokens)) + lmHeadMacs)
                    + FLOPS_PER_MAC * (model.layers() * attentionMacs + (double) tokens * trainable.elements());
        }
        return FLOPS_PER_MAC
                * (model.layers() * (projectionMacs + attentionMacs + feedForwardMacs(table, tokens)) + lmHeadMacs);
    }

    private static double feedForwardMacs(ParameterTable table, double tokens) {
        FeedForwardSpec spec = table.spec().feedForward();
        double expertParameters = (double) table.length(LayerPart.MLP_IN) + table.length(LayerPart.MLP_OUT);
        double routerParameters = (double) table.length(LayerPart.ROUTER) + table.length(LayerPart.PHI);
        // Soft MoE's routing logits, dispatch and combine are three matmuls of equal cost.
        return spec.mixesPositions()
                ? 3 * tokens * routerParameters + spec.slotsPerExpert() * expertParameters
                : tokens * (routerParameters + expertParameters);
    }
}
