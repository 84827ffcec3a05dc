package org.steelworks.core.model;

/**
 * The parameter groups of a decoder layer, in the order in which they are stored in the layer's flat vectors. A
 * group that a model lacks has length 0, so each group has the same index in every model. {@code kernels/layout.ts}
 * lists the same order, up to {@link #KEY_GAIN}. Only the general block has the later ones.
 */
public enum LayerPart {
    /** The input projections of the mixer, which are query, key and value in an attention layer. */
    QKV(VectorKind.MATMUL),
    QKV_BIAS(VectorKind.MATMUL),
    OUTPUT(VectorKind.MATMUL),
    OUTPUT_BIAS(VectorKind.MATMUL),
    /** The gate projection weights of all experts, followed by their {@code up_proj} weights. */
    MLP_IN(VectorKind.MATMUL),
    /**
     * The {@code down_proj} weights of all experts. In a senet MLP, the {@code gate_down_proj} weights precede them.
     */
    MLP_OUT(VectorKind.MATMUL),
    /** The MoE router weights: {@code gating.weight} in softmoe_v1, or {@code score} in softmoe_v2. */
    ROUTER(VectorKind.MATMUL),
    ROUTER_BIAS(VectorKind.MATMUL),
    MLP_IN_BIAS(VectorKind.MATMUL),
    MLP_OUT_BIAS(VectorKind.MATMUL),
    INPUT_GAIN(VectorKind.FP32),
    POST_ATTENTION_GAIN(VectorKind.FP32),
    PHI(VectorKind.FP32),
    PHI_SCALE(VectorKind.FP32),
    QUERY_GAIN(VectorKind.FP32),
    KEY_GAIN(VectorKind.FP32),
    /** The parameters of a convolution or the delta rule. */
    CORE(VectorKind.FP32),
    MIXER_OUTPUT_GAIN(VectorKind.FP32),
    MLP_OUTPUT_GAIN(VectorKind.FP32),
    /** The parts of the block that gates a layer's own input, and the embedding for that input. */
    LAYER_INPUT_IN(VectorKind.MATMUL),
    LAYER_INPUT_OUT(VectorKind.MATMUL),
    LAYER_INPUT_GAIN(VectorKind.FP32),
    LAYER_EMBEDDING(VectorKind.LOOKUP),
    LAYER_SCALAR(VectorKind.FP32);

    private final VectorKind kind;

    LayerPart(VectorKind kind) {
        this.kind = kind;
    }

    /** The vector that holds this part. */
    public VectorKind kind() {
        return kind;
    }
}
