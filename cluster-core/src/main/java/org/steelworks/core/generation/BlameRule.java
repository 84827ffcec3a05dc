package org.steelworks.core.generation;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Whom to leave out after a step did not end in time. Whom all others miss is left out at once; else members that do not answer
 * Stop are, before this rule is asked.
 *
 * @param excluded index of the member to leave out, or empty to try again with the same members
 * @param reason one sentence for the journal
 */
public record BlameRule(Optional<Integer> excluded, Reason reason) {
    /** Rounds of repair a pair of members gets before one end of it is left out. */
    public static final int REPAIR_ROUNDS = 2;

    /**
     * What one member missed when its deadline passed.
     *
     * @param member index of the member that complains
     * @param missing indices of members whose frames it lacks
     */
    public record Complaint(int member, List<Integer> missing) {
        public Complaint {
            missing = List.copyOf(missing);
        }
    }

    /**
     * @param members number of members
     * @param complaints of this generation
     * @param failedRounds generations in a row that ended in complaints at the same step
     */
    public static BlameRule decide(int members, List<Complaint> complaints, int failedRounds) {
        Optional<Integer> silent = missedByAll(members, complaints);
        if (silent.isPresent()) {
            return new BlameRule(silent, ReasonCode.BLAMED_BY_ALL.of(silent.get()));
        }
        Map<Integer, Integer> blamedBy = blamedBy(complaints);
        if (failedRounds >= REPAIR_ROUNDS && !blamedBy.isEmpty()) {
            int worst = blamedBy.entrySet().stream()
                    .max(Map.Entry.<Integer, Integer>comparingByValue().thenComparing(Map.Entry.comparingByKey()))
                    .orElseThrow()
                    .getKey();
            return new BlameRule(Optional.of(worst), ReasonCode.LINK_BROKEN.of(failedRounds, worst));
        }
        return new BlameRule(Optional.empty(), ReasonCode.NOBODY_BLAMED.of());
    }

    /** The one of more than two members whose frames all others lack: what else is said changes nothing of that. */
    public static Optional<Integer> missedByAll(int members, Collection<Complaint> complaints) {
        return members <= 2
                ? Optional.empty()
                : blamedBy(complaints).entrySet().stream()
                        .filter(blamed -> blamed.getValue() == members - 1)
                        .map(Map.Entry::getKey)
                        .min(Integer::compare);
    }

    private static Map<Integer, Integer> blamedBy(Collection<Complaint> complaints) {
        Map<Integer, Integer> blamedBy = new HashMap<>();
        for (Complaint complaint : complaints) {
            for (int missing : complaint.missing()) {
                if (missing != complaint.member()) {
                    blamedBy.merge(missing, 1, Integer::sum);
                }
            }
        }
        return blamedBy;
    }
}
