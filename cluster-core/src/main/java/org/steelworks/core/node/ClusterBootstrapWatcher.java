package org.steelworks.core.node;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;

/**
 * Probes the seed nodes and applies {@link ClusterBootstrapRule} until this node is up. Runs on control nodes if there are
 * several.
 */
final class ClusterBootstrapWatcher extends AbstractBehavior<ClusterBootstrapWatcher.Command> {
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(2);

    sealed interface Command {}

    private record Tick() implements Command {}

    private record Probed(Address seed, boolean reachable) implements Command {}

    private final Cluster cluster;
    private final List<Address> seeds;
    private final int quorum;
    private final Runnable onAbandonCluster;
    private final Map<Address, Long> reachableSinceNs = new HashMap<>();
    private boolean inCluster;

    private ClusterBootstrapWatcher(ActorContext<Command> context, int quorum, Runnable onAbandonCluster) {
        super(context);
        this.cluster = Cluster.get(context.getSystem());
        this.seeds = context.getSystem().settings().config().getStringList("pekko.cluster.seed-nodes").stream()
                .map(AddressFromURIString::parse)
                .toList();
        this.quorum = quorum;
        this.onAbandonCluster = onAbandonCluster;
    }

    /** @param onAbandonCluster called at most once, if this node should abandon its cluster */
    static Behavior<Command> create(int quorum, Runnable onAbandonCluster) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            timers.startTimerWithFixedDelay(new Tick(), PROBE_INTERVAL);
            return new ClusterBootstrapWatcher(context, quorum, onAbandonCluster);
        }));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Tick.class, tick -> onTick())
                .onMessage(Probed.class, this::onProbed)
                .build();
    }

    private Behavior<Command> onProbed(Probed probed) {
        if (probed.reachable()) {
            reachableSinceNs.putIfAbsent(probed.seed(), System.nanoTime());
        } else {
            reachableSinceNs.remove(probed.seed());
        }
        return this;
    }

    private Behavior<Command> onTick() {
        Member self = cluster.selfMember();
        if (self.status().equals(MemberStatus.up())) {
            return Behaviors.stopped();
        }
        switch (decide(self.address())) {
            case RESTART -> {
                onAbandonCluster.run();
                return Behaviors.stopped();
            }
            case BOOTSTRAP -> {
                getContext().getLog().warn("The first control node founds no cluster: this one does");
                cluster.manager().tell(new Join(self.address()));
            }
            case WAIT ->
                seeds.stream().filter(seed -> !seed.equals(self.address())).forEach(this::probe);
        }
        return this;
    }

    private ClusterBootstrapRule.Decision decide(Address self) {
        int controlNodes = 0;
        for (Member member : cluster.state().getMembers()) {
            controlNodes += member.hasRole("control") ? 1 : 0;
            reachableSinceNs.remove(member.address());
        }
        if (controlNodes > 0 && !inCluster) {
            // Restart the timers, since the other nodes could not join before now.
            inCluster = true;
            reachableSinceNs.clear();
        }
        List<Long> outsiderSeconds = reachableSinceNs.values().stream()
                .map(since -> TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - since))
                .toList();
        return ClusterBootstrapRule.decide(seeds.indexOf(self), quorum, controlNodes, outsiderSeconds);
    }

    private void probe(Address seed) {
        getContext()
                .pipeToSelf(
                        Adapter.toClassic(getContext().getSystem())
                                .actorSelection(seed + "/system/cluster")
                                .resolveOne(PROBE_INTERVAL),
                        (found, failure) -> new Probed(seed, failure == null));
    }
}
