package org.steelworks.core.node;

import java.time.Duration;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.DowningProvider;
import scala.Option;
import scala.concurrent.duration.FiniteDuration;

/**
 * The Pekko downing provider, which runs a {@link DowningActor} on every node. Registered in {@code steel-node.conf}.
 */
public final class ControlDowning extends DowningProvider {
    /** Set by {@link NodeSettings} from {@code steel.cluster.stable-after}. */
    static final String STABLE_AFTER = "pekko.cluster.control-downing.stable-after";

    private final Duration stableAfter;
    private final int quorum;

    /** Called by Pekko. */
    public ControlDowning(ActorSystem system) {
        this.stableAfter = system.settings().config().getDuration(STABLE_AFTER);
        this.quorum = system.settings().config().getInt(NodeSettings.QUORUM);
    }

    /**
     * The delay between a node's removal and the scheduler's failover. By then, a node in the minority has stopped its
     * scheduler.
     */
    @Override
    public FiniteDuration downRemovalMargin() {
        return FiniteDuration.fromNanos(stableAfter.toNanos());
    }

    @Override
    public Option<Props> downingActorProps() {
        return Option.apply(Props.create(DowningActor.class, () -> new DowningActor(quorum, stableAfter)));
    }
}
