package org.steelworks.data.clean.actor;

import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/** The child processes that run a {@link UnitHost}'s units. Thread-safe. */
public interface UnitProcesses {
    /** Returns the maximum number of concurrent units. */
    int parallelism();

    /**
     * Calls {@link UnitWork#run} on a copy of the work in a child process, without blocking. The result completes only
     * after the child has stopped writing output.
     *
     * @param cancelled polled while the unit is queued or running
     */
    CompletionStage<UnitWork.Result> start(UnitWork work, LongConsumer bytesRead, BooleanSupplier cancelled);
}
