package org.steelworks.ops.node.status;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * A node's entry in the {@link NodeRoster}.
 *
 * @param stay a counter that increases each time the node rejoins. For a given value, the state only advances.
 * @param sinceMs the wall-clock time at which the node was found missing, or 0 unless it is lost
 */
public record KnownNode(String name, String address, List<String> roles, long stay, State state, long sinceMs) {
    /** The states in order of precedence. A later state supersedes an earlier one. */
    public enum State {
        /** The node is a member, or was one when it was last seen. */
        EXPECTED,
        /** The node disappeared without leaving the cluster. */
        LOST,
        /** The node left the cluster gracefully, is drained or ephemeral, or was dismissed. */
        RELEASED
    }

    public KnownNode {
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(address, "address");
        Objects.requireNonNull(state, "state");
        roles = List.copyOf(roles);
    }

    KnownNode withState(State next, long atMs) {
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
