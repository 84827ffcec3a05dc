package org.steelworks.core.spec;

/**
 * The feed-forward block of every decoder layer.
 *
 * @param kind {@code FFN_type}
 * @param mlp {@code mlp_type}
 * @param intermediateSize the inner width before division by {@code divRatio}
 * @param divRatio {@code mlp_div_ratio}
 * @param experts the number of experts; 1 if {@code kind} is raw
 * @param slotsPerExpert the slots per expert for softmoe_v2 and v3; 1 otherwise
 * @param bias whether the projections have a bias ({@code mlp_bias}); only for a single SwiGLU
 */
public record FeedForwardSpec(
        FeedForwardKind kind,
        MlpKind mlp,
        int intermediateSize,
        int divRatio,
        int experts,
        int slotsPerExpert,
        boolean bias) {

    public FeedForwardSpec {
        ModelSpec.requirePositive("intermediate_size", intermediateSize);
        ModelSpec.requirePositive("mlp_div_ratio", divRatio);
        ModelSpec.requirePositive("n_experts", experts);
        ModelSpec.requirePositive("slots_per_expert", slotsPerExpert);
        if (intermediateSize / divRatio == 0) {
            throw new IllegalArgumentException("intermediate_size " + intermediateSize + " divided by mlp_div_ratio "
                    + divRatio + " leaves no inner width");
        }
        if (bias && (kind != FeedForwardKind.RAW || mlp != MlpKind.RAW)) {
            throw new IllegalArgumentException("mlp_bias needs FFN_type raw and mlp_type raw");
        }
    }

    /** A single SwiGLU without biases. */
    public static FeedForwardSpec swiGlu(int intermediateSize) {
        return swiGlu(intermediateSize, false);
    }

    /** A single SwiGLU. */
    public static FeedForwardSpec swiGlu(int intermediateSize, boolean bias) {
        return new FeedForwardSpec(FeedForwardKind.RAW, MlpKind.RAW, intermediateSize, 1, 1, 1, bias);
    }

    /** One of Steel-LLM's variants, which have no biases. */
    public static FeedForwardSpec steel(
            FeedForwardKind kind, MlpKind mlp, int intermediateSize, int divRatio, int experts, int slotsPerExpert) {
        return new FeedForwardSpec(kind, mlp, intermediateSize, divRatio, experts, slotsPerExpert, false);
    }

    /** Inner width of one expert. */
    public int innerSize() {
        return intermediateSize / divRatio;
    }

    /** Whether this is a single SwiGLU, as in every family but Steel-LLM's. */
    public boolean isSwiGlu() {
        return kind == FeedForwardKind.RAW && mlp == MlpKind.RAW;
    }

    /** Whether a position's output depends on later positions of the same pass. */
    public boolean mixesPositions() {
        return kind == FeedForwardKind.SOFTMOE_V2 || kind == FeedForwardKind.SOFTMOE_V3;
    }
}
