package org.steelworks.gpu.train;

import org.steelworks.core.leaf.LeafTree;
import org.steelworks.gpu.model.DeviceVectors;

/** Per-section hooks for the computation of leaves. Called on the device thread. */
@FunctionalInterface
public interface RootListener {
    /** Does nothing. */
    RootListener NONE = (root, section) -> {};

    /**
     * Called when one section of a subtree root is complete. The order is head, layers from last to first, embedding.
     */
    void onRoot(LeafTree.Node root, int section);

    /** Called when one section of a leaf's fp32 gradient is complete, before it is rounded or added. */
    default void onLeafGradient(DeviceVectors gradient, int section) {}

    /** See {@link org.steelworks.gpu.model.SectionListener#beforeForward}. */
    default void beforeForward(int section) {}

    /**
     * Called before each backward pass that may write gradients to host memory, and so overwrite the last step's
     * reduced gradient.
     */
    default void beforeHostGradients() {}
}
