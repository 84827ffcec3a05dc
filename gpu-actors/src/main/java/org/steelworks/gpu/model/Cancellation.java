package org.steelworks.gpu.model;

import java.util.function.BooleanSupplier;

/** A cancellation flag that is checked between kernel calls. */
record Cancellation(BooleanSupplier cancelled) {
    void check(String nextStage) {
        if (cancelled.getAsBoolean()) {
            throw new ComputeCancelled(nextStage);
        }
    }
}
