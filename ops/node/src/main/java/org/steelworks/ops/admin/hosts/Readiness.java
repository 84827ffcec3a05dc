package org.steelworks.ops.admin.hosts;

import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.steelworks.core.node.JoinRefusals;

/**
 * A node's progress in joining its cluster.
 *
 * @param detail a human-readable description
 */
public record Readiness(State state, String detail) {
    /** The states, from least to most ready. */
    public enum State {
        /** No node answers. */
        ABSENT,
        /** The node is running, but is not a member. */
        OUTSIDE,
        /**
         * A control node replied with a different protocol version. The node joins once that control node is upgraded.
         */
        WAITING,
        MEMBER
    }

    static final Readiness ABSENT = new Readiness(State.ABSENT, "no node of this release answers");

    /** Returns the readiness of a node in this process, given its current actor system and its name. */
    public static Readiness of(ActorSystem<?> system, String name) {
        boolean up = Cluster.get(system).selfMember().status().equals(MemberStatus.up());
        String refusal = JoinRefusals.reason(name);
        if (refusal.isEmpty()) {
            return up
                    ? new Readiness(State.MEMBER, "the node is a member of its cluster")
                    : new Readiness(State.OUTSIDE, "the node has not joined a cluster yet");
        }
        return JoinRefusals.isProtocolMismatch(refusal)
                ? new Readiness(State.WAITING, "the node waits until the control nodes are upgraded: " + refusal)
                : new Readiness(State.OUTSIDE, "the node is refused: " + refusal);
    }

    public boolean hasReached(State wanted) {
        return state.compareTo(wanted) >= 0;
    }
}
