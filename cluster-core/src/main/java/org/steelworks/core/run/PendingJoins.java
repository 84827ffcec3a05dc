package org.steelworks.core.run;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.steelworks.core.generation.Member;

/**
 * Holds back the workers that want to join a run on several machines, so that their links open while the run still
 * trains. Workers that arrive together also join together, and so their machine fetches the weights once.
 */
final class PendingJoins {
    /** The wait after the latest arrival. A link that needs longer continues to open while the generation forms. */
    static final long LEAD_NS = 1_000_000_000L;
    /** The limit on the wait after the first arrival, so that a stream of arrivals delays nobody for ever. */
    static final long MAX_WAIT_NS = 5_000_000_000L;

    private final Set<Member> waiting = new TreeSet<>();
    private final Set<Member> unannounced = new TreeSet<>();
    private long firstNs;
    private long latestNs;

    /** Has no effect for a worker that is already waiting. */
    void add(Member member, long nowNs) {
        if (waiting.isEmpty()) {
            firstNs = nowNs;
        }
        if (waiting.add(member)) {
            unannounced.add(member);
            latestNs = nowNs;
        }
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** Returns each waiting worker once. */
    List<Member> takeUnannounced() {
        List<Member> members = List.copyOf(unannounced);
        unannounced.clear();
        return members;
    }

    /**
     * Returns all waiting workers when their time has come, and otherwise none.
     *
     * @param training whether the run still trains. If it has stopped, waiting gains nothing
     */
    List<Member> takeDue(boolean training, long nowNs) {
        if (training && nowNs - latestNs < LEAD_NS && nowNs - firstNs < MAX_WAIT_NS) {
            return List.of();
        }
        List<Member> members = List.copyOf(waiting);
        waiting.clear();
        unannounced.clear();
        return members;
    }
}
