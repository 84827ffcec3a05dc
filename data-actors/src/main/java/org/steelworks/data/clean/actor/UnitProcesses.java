package org.steelworks.data.clean.actor;

import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/** The child processes that run a {@link UnitHost}'s units. Thread-safe. */
public interface UnitProcesses {
    /** How many units run at a time. */
    int parallel();

    /**
     * Calls {@link UnitWork#run} on a copy of the work in a child. Returns at once, and completes when the child writes no more.
     *
     * @param cancelled polled while the unit waits or runs
     */
    CompletionStage<UnitWork.Result> start(UnitWork work, LongConsumer bytesRead, BooleanSupplier cancelled);
}
