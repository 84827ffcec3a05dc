package org.steelworks.ops.jobs.train;

import java.util.List;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.id.RunId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.RunFeed;
import org.steelworks.data.feed.RunFeeder;
import org.steelworks.data.feed.ShardSupervisor;
import org.steelworks.ops.run.data.RunDataState;

/** The coordinator's handle on a run's feed, which may move between nodes. Thread-safe. */
final class FailoverFeed implements RunFeed {
    private final ActorRef<RunFeeder.Command> feeder;
    private volatile RunFeeder.Source source;
    private volatile RunDataState dataState;
    private volatile Consumer<String> failed;
    private volatile String failure;

    FailoverFeed(ActorRef<RunFeeder.Command> feeder, RunFeeder.Source source) {
        this.feeder = feeder;
        this.source = source;
    }

    /** Sets the state whose ledger is served. Must be called before the feed is used. */
    void dataState(RunDataState state) {
        dataState = state;
    }

    /** Switches to another node, starting with the next generation. */
    void switchSource(RunFeeder.Source newSource) {
        source = newSource;
    }

    ActorRef<RunFeeder.Command> feeder() {
        return feeder;
    }

    RunFeeder.Source source() {
        return source;
    }

    /** Reports that no node feeds the run any more. */
    void failed(String reason) {
        failure = reason;
        Consumer<String> onFailure = failed;
        if (onFailure != null) {
            onFailure.accept(reason);
        }
    }

    @Override
    public Endpoint endpoint() {
        return source.endpoint();
    }

    @Override
    public Reason placementReason() {
        return source.local() ? Reason.NONE : source.reason();
    }

    @Override
    public void serve(RunId run, GenerationPlan plan, List<Endpoint> members, Consumer<String> onFailure) {
        failed = onFailure;
        feeder.tell(new RunFeeder.Serve(new ShardSupervisor.Serve(
                plan.generation().number(), plan.generation().members(), members, dataState.ledger())));
        String earlierFailure = failure;
        if (earlierFailure != null) {
            onFailure.accept(earlierFailure);
        }
    }
}
