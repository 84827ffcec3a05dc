package org.steelworks.core.model;

/**
 * The two kinds of flat vector in a section: parameters that mixed precision casts to bf16, and those that stay in
 * fp32.
 */
public enum VectorKind {
    /** Weights and biases of matrix products. */
    MATMUL,
    /** Parameters that autocast leaves in fp32: norm gains, embeddings, phi and scale. */
    FP32
}
