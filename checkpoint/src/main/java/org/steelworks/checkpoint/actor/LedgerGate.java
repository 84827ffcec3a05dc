package org.steelworks.checkpoint.actor;

import java.util.concurrent.CompletionStage;

/** Makes ledger and metrics durable before a checkpoint is published. */
@FunctionalInterface
public interface LedgerGate {
    /**
     * Requests that the ledger and metrics be made durable through {@code step}.
     *
     * @return the newest durable step, at least {@code step}; completes exceptionally if that step cannot be reached
     */
    CompletionStage<Long> durableThrough(long step);
}
