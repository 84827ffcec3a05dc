package org.steelworks.ops.node.status;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * What control nodes remember about one node.
 *
 * @param stay counts how often the node has returned. Within one stay, the state only moves forward
 * @param sinceMs wall-clock time at which the node was found missing; 0 unless it is lost
 */
public record KnownNode(String name, String address, List<String> roles, long stay, State state, long sinceMs) {
    /** In the order in which states replace each other. */
    public enum State {
        /** The node is a member, or was one when it was last seen. */
        EXPECTED,
        /** The node disappeared without leaving the cluster. */
        LOST,
        /** The node left the cluster in order, is drained, or was dismissed. */
        RELEASED
    }

    public KnownNode {
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(address, "address");
        Objects.requireNonNull(state, "state");
        roles = List.copyOf(roles);
    }

    KnownNode to(State next, long atMs) {
        return new KnownNode(name, address, roles, stay, next, atMs);
    }

    /** Whether this entry replaces another one of the same node. All control nodes choose the same entry. */
    boolean supersedes(KnownNode other) {
        return Comparator.comparingLong(KnownNode::stay)
                        .thenComparing(KnownNode::state)
                        .thenComparingLong(node -> -node.sinceMs())
                        .compare(this, other)
                > 0;
    }
}
