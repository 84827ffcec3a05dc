package org.steelworks.core.node;

import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** Decides whether a node's protocol is compatible with the cluster's, and explains a mismatch. */
final class ProtocolRule {
    private ProtocolRule() {}

    /**
     * Returns why a node cannot join and how to fix it, or an empty reason if it can join.
     *
     * @param joiningProtocol the joining node's protocol
     * @param nodeName the joining node's name
     * @param clusterProtocol the cluster's protocol, or empty if its build is too old to report one
     * @param memberName the name of the contacted member
     */
    static Reason rejectionReason(String joiningProtocol, String nodeName, String clusterProtocol, String memberName) {
        if (joiningProtocol.equals(clusterProtocol)) {
            return Reason.NONE;
        }
        return clusterProtocol.isEmpty()
                ? ReasonCode.PROTOCOL_UNNUMBERED.of(nodeName, joiningProtocol)
                : ReasonCode.PROTOCOL_DIFFERS.of(nodeName, joiningProtocol, memberName, clusterProtocol);
    }

    /**
     * Returns the reason to show when a member of an older release rejects the join without reporting its own protocol
     * version.
     */
    static Reason rejectedByOlderCluster(String joiningProtocol, String nodeName) {
        return ReasonCode.PROTOCOL_OLDER.of(nodeName, joiningProtocol);
    }
}
