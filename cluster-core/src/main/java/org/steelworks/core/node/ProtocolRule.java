package org.steelworks.core.node;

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
    static String refusal(String joining, String node, String cluster, String member) {
        if (joining.equals(cluster)) {
            return "";
        }
        return node + " speaks protocol " + joining + ", and the cluster "
                + (cluster.isEmpty() ? "one of before there were numbers" : "of " + member + " " + cluster)
                + ": run the same version of steel on both machines (steel version)";
    }

    /** The reason when a member has refused the node without naming its own protocol, as members of older versions do. */
    static String refusedByOlder(String joining, String node) {
        return node + " speaks protocol " + joining
                + ", and the cluster an older one, which its control node's log names"
                + ": run the same version of steel on both machines (steel version)";
    }
}
