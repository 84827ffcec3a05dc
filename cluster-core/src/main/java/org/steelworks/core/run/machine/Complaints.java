package org.steelworks.core.run.machine;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.steelworks.core.generation.BlameRule;
import org.steelworks.core.protocol.StepNotice;

/**
 * Collects complaints (members' reports that a step has timed out) to identify the faulty member. A round of complaints
 * ends with a generation change. The round count grows while the same step keeps timing out.
 */
final class Complaints {
    /** How long complaints about a step are collected before a member is blamed. */
    static final long COLLECTION_WINDOW_NS = 300_000_000L;

    private final Map<Integer, BlameRule.TimeoutReport> received = new TreeMap<>();
    private List<BlameRule.TimeoutReport> lastRound = List.of();
    private long step = -1;
    private long sinceNs;
    private int rounds;

    /** @param member the index of the complaining member */
    void received(int member, StepNotice.Overdue overdue, long nowNs) {
        if (received.isEmpty()) {
            sinceNs = nowNs;
            if (step != overdue.step()) {
                rounds = 0;
            }
            step = overdue.step();
        }
        received.put(member, new BlameRule.TimeoutReport(member, overdue.missing()));
    }

    /** Whether the collection period has expired. */
    boolean isCollectionOver(long nowNs) {
        return !received.isEmpty() && nowNs - sinceNs >= COLLECTION_WINDOW_NS;
    }

    /** Returns the member that all others report missing. */
    Optional<Integer> missedByAll(int memberCount) {
        return BlameRule.missedByAll(memberCount, received.values());
    }

    /** Ends the round when its complaints cause the generation to be abandoned. */
    void endRound() {
        lastRound = List.copyOf(received.values());
        rounds++;
    }

    /** Decides which member to expel, based on the last round. */
    BlameRule verdict(int memberCount) {
        return BlameRule.decide(memberCount, lastRound, rounds);
    }

    /** Discards the current complaints when the generation changes. */
    void clear() {
        received.clear();
    }

    /** Resolves complaints about the decided step or an earlier one. */
    void decided(long decidedStep) {
        if (decidedStep > step) {
            rounds = 0;
        }
        if (decidedStep >= step) {
            received.clear();
        }
    }

    /** Extends the collection period by the length of a pause of this process. */
    void onPause(long ns) {
        sinceNs += ns;
    }

    /** The step that is overdue. */
    long step() {
        return step;
    }

    /** Returns the arrival time of the round's first complaint. */
    long sinceNs() {
        return sinceNs;
    }
}
