package org.steelworks.core.family;

import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;

/**
 * The largest model that a configuration may describe. The control node builds tables with a row for each tensor, so a small file must
 * not be able to ask for millions of them. {@code docs/reference/limits.md} lists these numbers.
 */
final class ModelLimits {
    private static final int MAX_LAYERS = 1 << 10;
    private static final int MAX_VOCABULARY = 1 << 22;
    private static final int MAX_HIDDEN_SIZE = 1 << 17;
    private static final int MAX_INTERMEDIATE_SIZE = 1 << 20;
    private static final int MAX_HEADS = 1 << 12;
    private static final int MAX_HEAD_SIZE = 1 << 14;
    private static final int MAX_POSITIONS = 1 << 27;
    private static final int MAX_TOTAL_EXPERTS = 1 << 12;
    private static final int MAX_SLOTS = 1 << 12;
    private static final int MAX_CONV_TAPS = 1 << 8;
    private static final int MAX_DELTA_STATE = 1 << 26;
    private static final int MAX_LAYER_EMBEDDING = 1 << 28;
    private static final long MAX_PARAMETERS = 1L << 41;

    private ModelLimits() {}

    /** Throws {@link IllegalArgumentException} with the key, the value and the limit if the model is too large. */
    static void check(ModelSpec model) {
        FeedForwardSpec feedForward = model.feedForward();
        checkLayers(model.layers());
        requireAtMost("vocab_size", model.vocabSize(), MAX_VOCABULARY);
        requireAtMost("hidden_size", model.hiddenSize(), MAX_HIDDEN_SIZE);
        requireAtMost("intermediate_size", feedForward.intermediateSize(), MAX_INTERMEDIATE_SIZE);
        requireAtMost("num_attention_heads", model.attention().heads(), MAX_HEADS);
        requireAtMost("head_dim", model.attention().headSize(), MAX_HEAD_SIZE);
        requireAtMost("global_head_dim", model.blocks().fullHeadSize(), MAX_HEAD_SIZE);
        requireAtMost("max_position_embeddings", model.maxPositionEmbeddings(), MAX_POSITIONS);
        requireAtMost(
                "n_experts x num_hidden_layers", (long) feedForward.experts() * model.layers(), MAX_TOTAL_EXPERTS);
        requireAtMost("slots_per_expert", feedForward.slotsPerExpert(), MAX_SLOTS);
        requireAtMost("the length of the convolution", model.blocks().convTaps(), MAX_CONV_TAPS);
        BlockSpec.DeltaRule rule = model.blocks().deltaRule();
        if (rule != null) {
            requireAtMost("linear_num_value_heads", rule.valueHeads(), MAX_HEADS);
            requireAtMost("linear_key_head_dim", rule.keySize(), MAX_HEAD_SIZE);
            requireAtMost("linear_value_head_dim", rule.valueSize(), MAX_HEAD_SIZE);
            requireAtMost(
                    "linear_num_value_heads x linear_key_head_dim x linear_value_head_dim",
                    rule.valueWidth() * rule.keySize(),
                    MAX_DELTA_STATE);
        }
        BlockSpec.LayerInputs inputs = model.blocks().layerInputs();
        if (inputs != null) {
            long rows = (long) model.vocabSize() + inputs.spareRows();
            requireAtMost(
                    "vocab_size_per_layer_input x hidden_size_per_layer_input",
                    rows * inputs.size(),
                    MAX_LAYER_EMBEDDING);
        }
        // the limits above keep this table small and its sum far from overflow
        requireAtMost("the number of parameters", ParameterTable.of(model).elements(), MAX_PARAMETERS);
    }

    /** Checks the number of layers, before a list with an entry for each layer is built. */
    static void checkLayers(int layers) {
        requireAtMost("num_hidden_layers", layers, MAX_LAYERS);
    }

    private static void requireAtMost(String name, long value, long limit) {
        if (value > limit) {
            throw new IllegalArgumentException(name + " is " + value + ", must be at most " + limit);
        }
    }
}
