package org.steelworks.core.node;

import java.util.Collection;

/**
 * Decides whether a control node waits, bootstraps ("founds") a new cluster or abandons its cluster, while a cluster
 * with several control nodes is forming.
 *
 * <p>By default, Pekko lets only the first seed node bootstrap a cluster. It does so even if it is merely partitioned
 * from the others, and then stays in that cluster forever. A cluster becomes active only with a majority of the control
 * nodes, so an extra cluster is harmless as long as it is abandoned.
 */
final class ClusterBootstrapRule {
    /** Longer than {@code seed-node-timeout}, after which a joining node retries or bootstraps the cluster. */
    static final int ROUND_SECONDS = 15;

    enum Decision {
        WAIT,
        BOOTSTRAP,
        RESTART
    }

    private ClusterBootstrapRule() {}

    /**
     * @param seedIndex this node's index among the seed nodes
     * @param controlNodes the number of control nodes in this node's cluster, or 0 if it has not joined one
     * @param outsiderSeconds how long each seed node outside this node's cluster has been reachable
     */
    static Decision decide(int seedIndex, int quorum, int controlNodes, Collection<Long> outsiderSeconds) {
        if (controlNodes > 0) {
            boolean otherClusterExists = outsiderSeconds.stream().anyMatch(seconds -> seconds >= ROUND_SECONDS);
            return controlNodes < quorum && otherClusterExists ? Decision.RESTART : Decision.WAIT;
        }
        // Wait until every earlier seed node has had one round in which to bootstrap the cluster.
        long waitingSeeds = outsiderSeconds.stream()
                .filter(seconds -> seconds >= (seedIndex + 1L) * ROUND_SECONDS)
                .count();
        return seedIndex > 0 && waitingSeeds + 1 >= quorum ? Decision.BOOTSTRAP : Decision.WAIT;
    }
}
