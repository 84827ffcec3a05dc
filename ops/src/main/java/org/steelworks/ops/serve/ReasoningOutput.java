package org.steelworks.ops.serve;

/** Where a response has the model's reasoning. */
public enum ReasoningOutput {
    /** In {@code content}, as the model wrote it. */
    INLINE,
    /** In {@code reasoning_content}. */
    SEPARATE
}
