package org.steelworks.ops.serve;

/** The response field that carries the model's reasoning. */
public enum ReasoningOutput {
    /** In {@code content}, as generated. */
    INLINE,
    /** In {@code reasoning_content}. */
    SEPARATE
}
