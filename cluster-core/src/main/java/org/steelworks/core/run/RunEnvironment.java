package org.steelworks.core.run;

import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.protocol.SlotProtocol;

/** The clock and the messaging that a run's decisions use. {@link CoordinatorHost} provides them in the actor. */
interface RunEnvironment {
    /** A monotonic clock. */
    long nowNs();

    /** The wall clock, in epoch milliseconds. */
    long nowMs();

    /** Sends an update to the job scheduler. */
    void report(RunUpdate update);

    /** The address to which slots reply. */
    ActorRef<SlotProtocol.FromSlot> inbox();

    /** Runs an input later, on the coordinator's thread. Thread-safe. */
    void post(Runnable input);

    /**
     * Passes the result of a storage operation to an input. If the operation fails, the coordinator restarts instead.
     *
     * @param operation names the work in that error
     */
    <T> void await(String operation, CompletionStage<T> work, Consumer<T> input);
}
