package org.steelworks.core.node;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberJoined;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Subscribe;

/**
 * Applies {@link NameRule} after each membership change, and reports if the local node must leave. Runs on every node.
 */
final class NameWatcher extends AbstractBehavior<MemberEvent> {
    /** The states in which a member holds its name. A leaving member releases it. */
    private static final Set<MemberStatus> ACTIVE_STATUSES =
            Set.of(MemberStatus.joining(), MemberStatus.weaklyUp(), MemberStatus.up());

    private final Cluster cluster;
    private final Runnable onNameTaken;
    private final Map<UniqueAddress, Member> members = new HashMap<>();
    private boolean reported;

    private NameWatcher(ActorContext<MemberEvent> context, Runnable onNameTaken) {
        super(context);
        this.cluster = Cluster.get(context.getSystem());
        this.onNameTaken = onNameTaken;
        cluster.subscriptions().tell(Subscribe.create(context.getSelf(), MemberEvent.class));
        cluster.state().getMembers().forEach(member -> members.put(member.uniqueAddress(), member));
        check();
    }

    /** @param onNameTaken called once, when an older member has the local node's name */
    static Behavior<MemberEvent> create(Runnable onNameTaken) {
        return Behaviors.setup(context -> new NameWatcher(context, onNameTaken));
    }

    @Override
    public Receive<MemberEvent> createReceive() {
        return newReceiveBuilder()
                .onMessage(MemberEvent.class, event -> {
                    members.put(event.member().uniqueAddress(), event.member());
                    members.values().removeIf(member -> !ACTIVE_STATUSES.contains(member.status()));
                    List<NameRule.Rejection> refused = check();
                    boolean accepted =
                            refused.stream().noneMatch(other -> other.member().equals(toNamedMember(event.member())));
                    if (event instanceof MemberJoined && accepted) {
                        JoinRefusals.remove(toNamedMember(event.member()).node());
                    }
                    return this;
                })
                .build();
    }

    private List<NameRule.Rejection> check() {
        List<Member> byAge = new ArrayList<>(members.values());
        byAge.removeIf(member -> !ACTIVE_STATUSES.contains(member.status()));
        byAge.sort((one, other) -> one.equals(other) ? 0 : one.isOlderThan(other) ? -1 : 1);
        String selfAddress = address(cluster.selfMember());
        List<NameRule.Rejection> rejections =
                NameRule.refused(byAge.stream().map(NameWatcher::toNamedMember).toList());
        for (NameRule.Rejection refused : rejections) {
            JoinRefusals.add(refused.member().node(), refused.reason());
            if (!reported && refused.member().address().equals(selfAddress)) {
                reported = true;
                onNameTaken.run();
            }
        }
        return rejections;
    }

    private static NameRule.NamedMember toNamedMember(Member member) {
        return new NameRule.NamedMember(NodeSettings.nodeName(member.getRoles(), address(member)), address(member));
    }

    private static String address(Member member) {
        return member.address().hostPort().replaceFirst(".*@", "");
    }
}
