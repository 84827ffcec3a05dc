package org.steelworks.core.run;

import java.util.List;
import java.util.function.Consumer;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.id.RunId;
import org.steelworks.core.reason.Reason;

/**
 * The data loader that sends token blocks to a run's members. Called by the coordinator, and non-blocking. The
 * coordinator receives {@link RunCoordinator.FeedMoved} after the endpoint or reason has changed.
 */
public interface RunFeed {
    /** Returns the endpoint to which members send their flow-control credits. */
    Endpoint endpoint();

    /** Explains the feed's location for the event log. Empty for the default, the coordinator's own node. */
    Reason placementReason();

    /**
     * Starts serving a generation and stops serving older ones. A restarted coordinator repeats this call.
     *
     * @param members the members' endpoints, in the generation's order
     * @param onFailure called on any thread with the cause if the feed fails, after which the run cannot continue with its
     *     current data
     */
    void serve(RunId run, GenerationPlan plan, List<Endpoint> members, Consumer<String> onFailure);
}
