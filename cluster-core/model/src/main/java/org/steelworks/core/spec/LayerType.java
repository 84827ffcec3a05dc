package org.steelworks.core.spec;

/** How a decoder layer mixes positions. The keys are the values of {@code layer_types} in transformers. */
public enum LayerType implements Keyed {
    FULL_ATTENTION,
    /** A position attends to itself and to the {@link AttentionSpec#window} - 1 positions before it. */
    SLIDING_ATTENTION,
    /** The gated delta rule of Qwen3.5. */
    LINEAR_ATTENTION,
    /** The gated short convolution of LFM2. */
    CONV;

    public boolean isAttention() {
        return this == FULL_ATTENTION || this == SLIDING_ATTENTION;
    }
}
