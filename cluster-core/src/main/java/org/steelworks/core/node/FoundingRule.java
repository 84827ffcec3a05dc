package org.steelworks.core.node;

import java.util.Collection;

/**
 * What a control node of several does while its cluster has not begun. Left to Pekko, the first seed node alone founds a cluster, also
 * when it is merely cut off, and stays in it for ever. A cluster begins only with a majority of the control nodes, so founding one too
 * many does no harm as long as it is given up.
 */
final class FoundingRule {
    /** Longer than {@code seed-node-timeout}, after which a node that looks for a cluster asks again, or founds it. */
    static final int ROUND_SECONDS = 15;

    enum Decision {
        WAIT,
        FOUND,
        START_OVER
    }

    private FoundingRule() {}

    /**
     * @param place of this node among the seed nodes, from 0
     * @param controls control nodes in its cluster; 0 while it is in none
     * @param outsiders for each other seed node that answers and is not in its cluster, for how many seconds that has been so
     */
    static Decision decide(int place, int quorum, int controls, Collection<Long> outsiders) {
        if (controls > 0) {
            boolean elsewhere = outsiders.stream().anyMatch(seconds -> seconds >= ROUND_SECONDS);
            return controls < quorum && elsewhere ? Decision.START_OVER : Decision.WAIT;
        }
        // each of those before it has had its turn
        long waiting = outsiders.stream()
                .filter(seconds -> seconds >= (place + 1L) * ROUND_SECONDS)
                .count();
        return place > 0 && waiting + 1 >= quorum ? Decision.FOUND : Decision.WAIT;
    }
}
