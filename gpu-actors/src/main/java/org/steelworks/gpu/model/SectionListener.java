package org.steelworks.gpu.model;

/**
 * Hooks for a micro-batch's forward and backward pass, called per section (the embedding, one decoder layer, or the LM
 * head). Called on the device thread.
 */
@FunctionalInterface
public interface SectionListener {
    /** Does nothing. */
    SectionListener NONE = section -> {};

    /**
     * Called when a section's gradients are complete for this micro-batch. The order is head, layers from last to
     * first, embedding.
     */
    void onGradient(int section);

    /**
     * Called before a section's weights are first read in this pass. It may block until they are ready. The order is
     * embedding, layers from first to last, head.
     *
     * @throws ComputeCancelled if the wait is cancelled
     */
    default void beforeForward(int section) {}
}
