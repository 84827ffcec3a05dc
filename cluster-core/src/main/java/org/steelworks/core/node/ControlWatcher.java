package org.steelworks.core.node;

import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberRemoved;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Subscribe;

/**
 * Runs on non-control nodes and detects that the last control node has left. The remaining nodes would form a cluster
 * that the next control node cannot find, so they must join that node instead.
 */
final class ControlWatcher {
    private ControlWatcher() {}

    /** @param onNoControlNode called once, when no control node is left */
    static Behavior<MemberEvent> create(Runnable onNoControlNode) {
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
                        onNoControlNode.run();
                        return Behaviors.ignore();
                    })
                    .onAnyMessage(other -> Behaviors.same())
                    .build();
        });
    }

    /** @param removed a removed member, which the cluster state may still list */
    private static boolean hasControl(Cluster cluster, Member removed) {
        for (Member member : cluster.state().getMembers()) {
            if (member.hasRole("control") && !member.uniqueAddress().equals(removed.uniqueAddress())) {
                return true;
            }
        }
        return false;
    }
}
