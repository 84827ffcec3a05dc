package org.steelworks.core.model;

/**
 * The parts into which the kernels split the two flat vectors of a decoder layer, in their order. A part that a model lacks
 * has length 0, so each part has the same index in every model. {@code kernels/layout.ts} lists the same order.
 */
public enum LayerPart {
    QKV(VectorKind.MATMUL),
    QKV_BIAS(VectorKind.MATMUL),
    OUTPUT(VectorKind.MATMUL),
    OUTPUT_BIAS(VectorKind.MATMUL),
    /** The gate matrices of all experts, then their up matrices. */
    MLP_IN(VectorKind.MATMUL),
    /** The down matrices of all experts; with senet their second gates come first. */
    MLP_OUT(VectorKind.MATMUL),
    /** The gating matrix of softmoe_v1, or the score of softmoe_v2. */
    ROUTER(VectorKind.MATMUL),
    ROUTER_BIAS(VectorKind.MATMUL),
    MLP_IN_BIAS(VectorKind.MATMUL),
    MLP_OUT_BIAS(VectorKind.MATMUL),
    INPUT_GAIN(VectorKind.FP32),
    POST_ATTENTION_GAIN(VectorKind.FP32),
    PHI(VectorKind.FP32),
    PHI_SCALE(VectorKind.FP32),
    QUERY_GAIN(VectorKind.FP32),
    KEY_GAIN(VectorKind.FP32);

    private final VectorKind kind;

    LayerPart(VectorKind kind) {
        this.kind = kind;
    }

    /** The vector that holds this part. */
    public VectorKind kind() {
        return kind;
    }
}
