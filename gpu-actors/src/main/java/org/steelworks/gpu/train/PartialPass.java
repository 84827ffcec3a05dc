package org.steelworks.gpu.train;

import org.steelworks.gpu.model.SectionListener;

/** The listener of a pass that is not the last of its micro-batch. It waits for weights, but reports no gradient as complete. */
record PartialPass(SectionListener listener) implements SectionListener {
    @Override
    public void onGradient(int section) {}

    @Override
    public void beforeForward(int section) {
        listener.beforeForward(section);
    }
}
