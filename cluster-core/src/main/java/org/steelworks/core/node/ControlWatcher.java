package org.steelworks.core.node;

import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberRemoved;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Subscribe;

/**
 * Says when the last control node has left. Those that stay are a cluster for themselves then, which the next control node does not
 * find: they have to join it. For nodes without the role control.
 */
final class ControlWatcher {
    private ControlWatcher() {}

    /** @param alone runs once */
    static Behavior<MemberEvent> create(Runnable alone) {
        return Behaviors.setup(context -> {
            Cluster cluster = Cluster.get(context.getSystem());
            cluster.subscriptions().tell(Subscribe.create(context.getSelf(), MemberEvent.class));
            return Behaviors.receive(MemberEvent.class)
                    .onMessage(MemberRemoved.class, removed -> {
                        // a node that is itself out of the cluster sees all members removed
                        if (cluster.isTerminated()
                                || !removed.member().hasRole("control")
                                || hasControl(cluster, removed.member())) {
                            return Behaviors.same();
                        }
                        alone.run();
                        return Behaviors.ignore();
                    })
                    .onAnyMessage(other -> Behaviors.same())
                    .build();
        });
    }

    /** @param removed of whom the cluster's state may not have heard yet */
    private static boolean hasControl(Cluster cluster, Member removed) {
        for (Member member : cluster.state().getMembers()) {
            if (member.hasRole("control") && !member.uniqueAddress().equals(removed.uniqueAddress())) {
                return true;
            }
        }
        return false;
    }
}
