package org.steelworks.core.node;

import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** Decides whether a node's protocol is compatible with the cluster's, and explains a mismatch. */
final class ProtocolRule {
    private ProtocolRule() {}

    /**
     * Returns why a node cannot join and how to fix it, or an empty reason if it can join.
     *
     * @param joining the joining node's protocol
     * @param node the joining node's name
     * @param cluster the cluster's protocol, or empty if its build is too old to report one
     * @param member the name of the contacted member
     */
    static Reason refusal(String joining, String node, String cluster, String member) {
        if (joining.equals(cluster)) {
            return Reason.NONE;
        }
        return cluster.isEmpty()
                ? ReasonCode.PROTOCOL_UNNUMBERED.of(node, joining)
                : ReasonCode.PROTOCOL_DIFFERS.of(node, joining, member, cluster);
    }

    /**
     * Returns the reason to show when a member of an older release rejects the join without reporting its own protocol
     * version.
     */
    static Reason refusedByOlder(String joining, String node) {
        return ReasonCode.PROTOCOL_OLDER.of(node, joining);
    }
}
