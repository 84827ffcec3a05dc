package org.steelworks.core.family;

import org.steelworks.core.model.ParameterTable;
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
    private static final int MAX_EXPERTS_OF_ALL_LAYERS = 1 << 12;
    private static final int MAX_SLOTS = 1 << 12;
    private static final long MAX_PARAMETERS = 1L << 41;

    private ModelLimits() {}

    /** Throws {@link IllegalArgumentException} with the key, the value and the limit if the model is too large. */
    static void check(ModelSpec model) {
        FeedForwardSpec feedForward = model.feedForward();
        atMost("num_hidden_layers", model.layers(), MAX_LAYERS);
        atMost("vocab_size", model.vocabSize(), MAX_VOCABULARY);
        atMost("hidden_size", model.hiddenSize(), MAX_HIDDEN_SIZE);
        atMost("intermediate_size", feedForward.intermediateSize(), MAX_INTERMEDIATE_SIZE);
        atMost("num_attention_heads", model.attention().heads(), MAX_HEADS);
        atMost("head_dim", model.attention().headSize(), MAX_HEAD_SIZE);
        atMost("max_position_embeddings", model.maxPositionEmbeddings(), MAX_POSITIONS);
        atMost(
                "n_experts x num_hidden_layers",
                (long) feedForward.experts() * model.layers(),
                MAX_EXPERTS_OF_ALL_LAYERS);
        atMost("slots_per_expert", feedForward.slotsPerExpert(), MAX_SLOTS);
        // the limits above keep this table small and its sum far from overflow
        atMost("the number of parameters", ParameterTable.of(model).elements(), MAX_PARAMETERS);
    }

    private static void atMost(String what, long value, long limit) {
        if (value > limit) {
            throw new IllegalArgumentException(what + " is " + value + ", must be at most " + limit);
        }
    }
}
