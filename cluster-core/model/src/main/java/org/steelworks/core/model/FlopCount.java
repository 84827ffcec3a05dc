package org.steelworks.core.model;

import java.util.Objects;
import java.util.stream.IntStream;
import org.steelworks.core.spec.Block;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;

/**
 * Counts the FLOPs of the matrix products in training. A backward pass costs twice its forward pass. The embedding
 * lookup is free, causal attention counts the visible part of the attention matrix, and the delta rule counts its
 * token-by-token form. An expert of softmoe_v2 or v3 is counted per slot rather than per token.
 * Activation recomputation is not counted, since it does not advance training.
 *
 * <p>A step's {@code mfu} is this count for {@code global_batch} sequences, plus a teacher's forward pass, divided by
 * the step time, the number of members and one member's peak rate. Workers measure the peak in the run's precision when
 * they open the run ({@code GemmRate}), and the highest measurement is used.
 */
public final class FlopCount {
    /** The forward pass's fraction of the FLOPs of a model without an adapter. */
    public static final double FORWARD_FRACTION = 1.0 / 3;

    /** FLOPs per multiply-accumulate (MAC): two each for the forward matmul and the two backward matmuls. */
    private static final int FLOPS_PER_MAC = 6;

    /** FLOPs per multiply-accumulate with frozen weights, which skip the weight-gradient matmul. */
    private static final int FLOPS_PER_FROZEN_MAC = 4;

    private FlopCount() {}

    /** Returns the FLOPs of the forward and backward pass for one sequence of {@code tokens} inputs. */
    public static double ofSequence(ModelSpec model, int tokens) {
        ParameterTable trainable = ParameterTable.of(model);
        ParameterTable table = trainable.base();
        Parameter context = table.find(ParameterTable.CONTEXT_PROJECTION);
        double weightMacs = headMacs(model, tokens) + (context == null ? 0 : (double) tokens * context.length());
        for (int layer = 0; layer < model.layers(); layer++) {
            for (Block block : Block.of(model, layer)) {
                for (Block.Linear linear : block.linears()) {
                    weightMacs += (double) tokens * linear.weights();
                }
            }
            weightMacs += model.feedForward().isSwiGlu() ? 0 : feedForwardMacs(table, tokens);
        }
        return ofCores(model, tokens)
                + (model.hasLora()
                        ? FLOPS_PER_FROZEN_MAC * weightMacs + FLOPS_PER_MAC * (double) tokens * trainable.elements()
                        : FLOPS_PER_MAC * weightMacs);
    }

    /** Returns the part of {@link #ofSequence} that mixes positions: attention and the delta rule. */
    public static double ofCores(ModelSpec model, int tokens) {
        return FLOPS_PER_MAC
                * IntStream.range(0, model.layers())
                        .mapToDouble(layer -> coreMacs(model, layer, tokens))
                        .sum();
    }

    /** Returns the LM head's part of {@link #ofSequence}. */
    public static double ofHead(ModelSpec model, int tokens) {
        return (model.hasLora() ? FLOPS_PER_FROZEN_MAC : FLOPS_PER_MAC) * headMacs(model, tokens);
    }

    /** Returns the FLOPs of a frozen model's forward pass for one sequence. */
    public static double ofForward(ModelSpec model, int tokens) {
        return FORWARD_FRACTION * ofSequence(model.base(), tokens);
    }

    private static double headMacs(ModelSpec model, int tokens) {
        return (double) tokens * model.vocabSize() * model.hiddenSize();
    }

    /** The products with which a layer mixes positions. */
    private static double coreMacs(ModelSpec model, int layer, double tokens) {
        return switch (model.layerType(layer)) {
            case FULL_ATTENTION, SLIDING_ATTENTION -> {
                int window = model.windowOf(layer);
                double beyondWindow = window == 0 ? 0 : Math.max(0, tokens - window);
                yield (tokens * tokens - beyondWindow * beyondWindow)
                        * model.attentionOf(layer).queryWidth();
            }
            case LINEAR_ATTENTION -> {
                // A token reads the memory with its key and with its query, and writes it once.
                BlockSpec.DeltaRule rule = Objects.requireNonNull(model.blocks().deltaRule());
                yield 3 * tokens * rule.keySize() * rule.valueWidth();
            }
            case CONV -> 0;
        };
    }

    /** The products of one of Steel-LLM's variants of the MLP. */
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
