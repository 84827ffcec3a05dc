package org.steelworks.core.node;

import java.time.Duration;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.ClusterEvent.MemberRemoved;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Subscribe;

/**
 * Runs on control nodes and detects quorum loss after other control nodes are marked down. {@link DowningRule} acts
 * only on broken links. A node whose peers are all down has no links, so it would otherwise continue as a single-node
 * cluster.
 */
final class QuorumWatcher {
    /** A node that was downed because it restarted rejoins within this time. */
    private static final Duration GRACE = Duration.ofSeconds(5);

    sealed interface Command {}

    private record MemberWasRemoved(MemberRemoved event) implements Command {}

    private record CheckQuorum() implements Command {}

    private QuorumWatcher() {}

    /**
     * Watches the cluster of the actor's own system.
     *
     * @param quorum the number of control nodes that the cluster needs
     * @param onQuorumLost called once when the quorum is lost
     */
    static Behavior<Command> create(int quorum, Runnable onQuorumLost) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            Cluster cluster = Cluster.get(context.getSystem());
            cluster.subscriptions()
                    .tell(Subscribe.create(
                            context.messageAdapter(MemberRemoved.class, MemberWasRemoved::new), MemberRemoved.class));
            return Behaviors.receive(Command.class)
                    .onMessage(MemberWasRemoved.class, removal -> {
                        MemberRemoved event = removal.event();
                        // A graceful leave does not trigger the check.
                        if (event.member().hasRole("control")
                                && event.previousStatus().equals(MemberStatus.down())) {
                            timers.startSingleTimer(new CheckQuorum(), GRACE);
                        }
                        return Behaviors.same();
                    })
                    .onMessage(CheckQuorum.class, check -> {
                        if (countControlNodes(cluster) < quorum) {
                            onQuorumLost.run();
                            return Behaviors.ignore();
                        }
                        return Behaviors.same();
                    })
                    .build();
        }));
    }

    private static long countControlNodes(Cluster cluster) {
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                .filter(member -> member.hasRole("control"))
                .count();
    }
}
