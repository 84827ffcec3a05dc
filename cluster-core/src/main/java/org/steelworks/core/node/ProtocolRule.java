package org.steelworks.core.node;

import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** Whether a node and a cluster understand each other, and what to do where they do not. */
final class ProtocolRule {
    private ProtocolRule() {}

    /**
     * Why a node must stay outside, in a sentence with what to do; empty where it may join.
     *
     * @param joining protocol of the node that wants to join
     * @param node its name
     * @param cluster protocol of the cluster; empty where its build is too old to say
     * @param member name of the member that it asked
     */
    static Reason refusal(String joining, String node, String cluster, String member) {
        if (joining.equals(cluster)) {
            return Reason.NONE;
        }
        return cluster.isEmpty()
                ? ReasonCode.PROTOCOL_UNNUMBERED.of(node, joining)
                : ReasonCode.PROTOCOL_DIFFERS.of(node, joining, member, cluster);
    }

    /** The reason when a member has refused the node without naming its own protocol, as members of older versions do. */
    static Reason refusedByOlder(String joining, String node) {
        return ReasonCode.PROTOCOL_OLDER.of(node, joining);
    }
}
