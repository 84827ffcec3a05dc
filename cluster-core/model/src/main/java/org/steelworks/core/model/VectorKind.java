package org.steelworks.core.model;

/**
 * The two kinds of flat vector in a section: parameters that mixed precision casts to bf16, and those that stay in
 * fp32.
 */
public enum VectorKind {
    /** The weights and biases of linear layers. */
    MATMUL,
    /**
     * Parameters that autocast leaves in fp32: norm weights, embeddings, and Soft MoE's {@code phi} and {@code scale}.
     */
    FP32
}
