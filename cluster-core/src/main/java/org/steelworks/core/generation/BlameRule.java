package org.steelworks.core.generation;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Decides which member to exclude after a step times out. A member whose frames reached no other member is excluded
 * immediately. Otherwise, members that do not answer Stop are excluded before this rule is applied.
 *
 * @param excluded the index of the member to exclude, or empty to retry with the same members
 * @param reason the explanation for the journal
 */
public record BlameRule(Optional<Integer> excluded, Reason reason) {
    /** The number of failed rounds before one end of a broken link is excluded. */
    public static final int REPAIR_ROUNDS = 2;

    /**
     * A member's report of a step timeout.
     *
     * @param member the index of the reporting member
     * @param missing the indices of the members whose frames did not arrive
     */
    public record Complaint(int member, List<Integer> missing) {
        public Complaint {
            missing = List.copyOf(missing);
        }
    }

    /**
     * @param members the number of members
     * @param complaints this generation's timeout reports
     * @param failedRounds the number of consecutive generations that timed out at the same step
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

    /**
     * Returns a member that all others report as missing, if there are more than two members. Further reports cannot
     * clear that member.
     */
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
