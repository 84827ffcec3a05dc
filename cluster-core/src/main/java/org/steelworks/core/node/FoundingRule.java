package org.steelworks.core.node;

import java.util.Collection;

/**
 * Decides what one of several control nodes does before its cluster has formed. By default, Pekko lets only the first
 * seed node found a cluster, even if that node is merely cut off, and the node then stays in it forever. A cluster
 * becomes active only with a majority of the control nodes, so founding an extra one is harmless as long as it is
 * abandoned.
 */
final class FoundingRule {
    /** Longer than {@code seed-node-timeout}, after which a joining node retries or founds the cluster. */
    static final int ROUND_SECONDS = 15;

    enum Decision {
        WAIT,
        FOUND,
        START_OVER
    }

    private FoundingRule() {}

    /**
     * @param seedIndex this node's index among the seed nodes
     * @param controlNodes the number of control nodes in this node's cluster, or 0 if it has not joined one
     * @param outsiderSeconds for each reachable seed node outside this node's cluster, the seconds for which that has been
     *     the case
     */
    static Decision decide(int seedIndex, int quorum, int controlNodes, Collection<Long> outsiderSeconds) {
        if (controlNodes > 0) {
            boolean elsewhere = outsiderSeconds.stream().anyMatch(seconds -> seconds >= ROUND_SECONDS);
            return controlNodes < quorum && elsewhere ? Decision.START_OVER : Decision.WAIT;
        }
        // Wait until every earlier seed node has had one round in which to found the cluster.
        long waiting = outsiderSeconds.stream()
                .filter(seconds -> seconds >= (seedIndex + 1L) * ROUND_SECONDS)
                .count();
        return seedIndex > 0 && waiting + 1 >= quorum ? Decision.FOUND : Decision.WAIT;
    }
}
