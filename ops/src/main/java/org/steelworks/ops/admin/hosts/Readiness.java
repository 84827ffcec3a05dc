package org.steelworks.ops.admin.hosts;

import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.steelworks.core.node.JoinRefusals;

/**
 * How far a node has come in joining its cluster.
 *
 * @param detail for people
 */
public record Readiness(State state, String detail) {
    /** In the order of progress. */
    public enum State {
        /** No node answers. */
        ABSENT,
        /** It runs, and is not a member. */
        OUTSIDE,
        /** A control node has answered and speaks another protocol; the node joins once that one is upgraded. */
        WAITING,
        MEMBER
    }

    static final Readiness ABSENT = new Readiness(State.ABSENT, "no node of this release answers");

    /** Of a node of this process, by its present actor system and its name. */
    public static Readiness of(ActorSystem<?> system, String name) {
        boolean up = Cluster.get(system).selfMember().status().equals(MemberStatus.up());
        String refusal = JoinRefusals.reason(name);
        if (refusal.isEmpty()) {
            return up
                    ? new Readiness(State.MEMBER, "the node is a member of its cluster")
                    : new Readiness(State.OUTSIDE, "the node has not joined a cluster yet");
        }
        return JoinRefusals.isForProtocol(refusal)
                ? new Readiness(State.WAITING, "the node waits until the control nodes are upgraded: " + refusal)
                : new Readiness(State.OUTSIDE, "the node is refused: " + refusal);
    }

    public boolean hasReached(State wanted) {
        return state.compareTo(wanted) >= 0;
    }
}
