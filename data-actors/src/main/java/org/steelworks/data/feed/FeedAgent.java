package org.steelworks.data.feed;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.agrona.concurrent.AgentRunner;
import org.agrona.concurrent.IdleStrategy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.aeron.ChunkSink;
import org.steelworks.core.aeron.DataPlane;
import org.steelworks.core.aeron.DataPlaneCounters;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.id.RunId;

/**
 * Serves workers' requests for training data, for any number of runs, on one thread with one data plane. Thread-safe.
 *
 * <p>A requested leaf is sent once the member's stream is connected and has capacity. Earlier steps are read first.
 * Requests from generations other than the current one are rejected.
 *
 * <p>Delivery is not guaranteed. A leaf can be lost with its stream, and requests beyond
 * {@link FeedLimits#stepsPerMember} are dropped. Workers must therefore request missing leaves again.
 */
public final class FeedAgent implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FeedAgent.class);

    private final FeedInbox inbox;
    private final FeedCounters counters = new FeedCounters();
    private final FeedDutyCycle dutyCycle;
    private final AgentRunner runner;

    private FeedAgent(Function<ChunkSink, DataPlane> planeFactory, IdleStrategy idle, FeedLimits limits) {
        this.inbox = new FeedInbox(limits.commandQueueCapacity());
        this.dutyCycle = new FeedDutyCycle(planeFactory, inbox, limits, counters);
        this.runner =
                new AgentRunner(idle, e -> LOG.error("the feed agent ended: {}", e.toString(), e), null, dutyCycle);
    }

    /**
     * Opens the data plane on the calling thread, then starts the agent's thread.
     *
     * @param planeFactory creates a data plane that delivers to the given sink. If the data plane is lost, this is called again
     *     and must use the same endpoint.
     * @param idle the idle strategy of the agent's thread
     * @throws org.steelworks.core.aeron.DataPlaneLost if no media driver responds
     */
    public static FeedAgent start(Function<ChunkSink, DataPlane> planeFactory, IdleStrategy idle, FeedLimits limits) {
        FeedAgent agent = new FeedAgent(planeFactory, idle, limits);
        AgentRunner.startOnThread(agent.runner);
        return agent;
    }

    /** Returns the endpoint to which workers send their data requests. */
    public Endpoint endpoint() {
        return dutyCycle.plane().endpoint();
    }

    /**
     * Starts serving data to a generation of a run. Ignored unless that generation is newer than the current one.
     *
     * @param onFailure receives the reason if a shard was changed or removed, a member is unreachable, or the agent
     *     stopped. It is called at most once, on the agent's thread. The run then gets no more data, and a failed
     *     source is not read again.
     * @return false if the command queue is full, in which case nothing changes
     */
    public boolean serve(FeedAssignment assignment, Consumer<String> onFailure) {
        return inbox.offer(new FeedInbox.Serve(assignment, onFailure));
    }

    /**
     * Stops serving a run.
     *
     * @return completes once sending has stopped and the shards may be closed. Fails if the command queue is full, in
     *     which case the run is still served.
     */
    public CompletionStage<Void> stopServing(RunId run) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        if (!inbox.offer(new FeedInbox.Stop(run, done))) {
            done.completeExceptionally(new IllegalStateException(
                    "the feed agent's command queue is full: run " + run + " is still being fed"));
        }
        return done;
    }

    public FeedCounters counters() {
        return counters;
    }

    public DataPlaneCounters dataPlaneCounters() {
        return dutyCycle.plane().counters();
    }

    /** Stops the thread and the data plane, and waits for both. Runs are not notified. */
    @Override
    public void close() {
        runner.close();
    }
}
