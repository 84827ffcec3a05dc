package org.steelworks.gpu.model;

import java.io.Serial;

/** Thrown if the caller cancels between two kernel calls. Any gradients written so far are incomplete. */
public final class ComputeCancelled extends RuntimeException {
    @Serial
    private static final long serialVersionUID = 1L;

    public ComputeCancelled(String nextStage) {
        super("cancelled before " + nextStage, null, false, false);
    }
}
