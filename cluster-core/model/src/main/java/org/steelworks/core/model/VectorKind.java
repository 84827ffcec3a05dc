package org.steelworks.core.model;

/** The kinds of flat vector in a section. They differ in how mixed precision stores and uses them. */
public enum VectorKind {
    /** The weights and biases of linear layers. */
    MATMUL,
    /**
     * Parameters that autocast leaves in fp32: norm weights, embeddings, and Soft MoE's {@code phi} and {@code scale}.
     */
    FP32,
    /** A layer's own embedding. A pass reads only the rows of its tokens. */
    LOOKUP;

    /** Whether mixed precision stores such a vector in bf16. */
    public boolean hasMatrixType() {
        return this != FP32;
    }
}
