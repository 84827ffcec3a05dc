package org.steelworks.core.node;

import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.cluster.ClusterEvent.ClusterDomainEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberRemoved;
import org.apache.pekko.cluster.ClusterEvent.ReachabilityEvent;
import org.apache.pekko.cluster.ClusterEvent.UnreachableMember;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Subscribe;

/** Builds a {@link ClusterView} from cluster events, and sends it to a listener at start-up and after each change. */
public final class MembershipWatcher extends AbstractBehavior<ClusterDomainEvent> {
    private final ActorRef<ClusterView> listener;
    private final SortedMap<String, ClusterView.Member> members = new TreeMap<>();

    private MembershipWatcher(ActorContext<ClusterDomainEvent> context, ActorRef<ClusterView> listener) {
        super(context);
        this.listener = listener;
        Cluster cluster = Cluster.get(context.getSystem());
        cluster.subscriptions().tell(Subscribe.create(context.getSelf(), ClusterDomainEvent.class));
        cluster.state().getMembers().forEach(member -> put(member, true));
        cluster.state().getUnreachable().forEach(member -> put(member, false));
        publish();
    }

    /** Watches the cluster of the actor's own system. */
    public static Behavior<ClusterDomainEvent> create(ActorRef<ClusterView> listener) {
        return Behaviors.setup(context -> new MembershipWatcher(context, listener));
    }

    @Override
    public Receive<ClusterDomainEvent> createReceive() {
        return newReceiveBuilder()
                .onMessage(MemberRemoved.class, this::onRemoved)
                .onMessage(MemberEvent.class, this::onMember)
                .onMessage(ReachabilityEvent.class, this::onReachability)
                .onMessage(ClusterDomainEvent.class, other -> this)
                .build();
    }

    private Behavior<ClusterDomainEvent> onRemoved(MemberRemoved event) {
        members.remove(event.member().address().toString());
        publish();
        return this;
    }

    private Behavior<ClusterDomainEvent> onMember(MemberEvent event) {
        ClusterView.Member before = members.get(event.member().address().toString());
        put(event.member(), before == null || before.reachable());
        publish();
        return this;
    }

    private Behavior<ClusterDomainEvent> onReachability(ReachabilityEvent event) {
        put(event.member(), !(event instanceof UnreachableMember));
        publish();
        return this;
    }

    private void put(org.apache.pekko.cluster.Member member, boolean reachable) {
        String address = member.address().toString();
        List<String> roles = member.getRoles().stream()
                .filter(NodeSettings::isKnownRole)
                .sorted()
                .toList();
        members.put(
                address,
                new ClusterView.Member(
                        address,
                        NodeSettings.nodeName(member.getRoles(), address),
                        roles,
                        member.status().toString().toLowerCase(Locale.ROOT),
                        reachable));
    }

    private void publish() {
        listener.tell(new ClusterView(List.copyOf(members.values())));
    }
}
