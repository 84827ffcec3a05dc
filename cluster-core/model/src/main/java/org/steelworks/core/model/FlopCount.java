package org.steelworks.core.model;

import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;

/**
 * Floating-point operations of the matrix products of training. A backward pass counts twice its forward pass. The embedding
 * is a lookup and counts nothing, causal attention counts half of its square, and an expert of softmoe_v2 or v3 counts its
 * slots, not the tokens. Recomputation is not counted: it does work, not progress.
 *
 * <p>The {@code mfu} of a step is this count for its {@code global_batch} sequences, divided by the step's seconds, the
 * number of members and the peak rate of one. Workers measure the peak in the run's precision when they open it
 * ({@code GemmRate}); the largest that a member of the run found counts.
 */
public final class FlopCount {
    /** A multiplication and an addition, in one forward and two backward products. */
    private static final int PER_MULTIPLICATION = 6;

    /** Frozen weights need no product for their own gradient. */
    private static final int PER_FROZEN_MULTIPLICATION = 4;

    private FlopCount() {}

    /** Forward and backward of one sequence of {@code tokens} inputs. */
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
        // scoring, dispatching and combining are products of equal size
        return spec.mixesPositions()
                ? 3 * tokens * routing + spec.slotsPerExpert() * experts
                : tokens * (routing + experts);
    }
}
