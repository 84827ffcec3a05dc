package org.steelworks.gpu.train;

import org.steelworks.gpu.model.SectionListener;

/**
 * The listener for a forward/backward pass that is not the last of its micro-batch. It forwards {@code beforeForward},
 * but suppresses {@code onGradient} because gradients are still accumulating.
 */
record IntermediatePassListener(SectionListener listener) implements SectionListener {
    @Override
    public void onGradient(int section) {}

    @Override
    public void beforeForward(int section) {
        listener.beforeForward(section);
    }
}
