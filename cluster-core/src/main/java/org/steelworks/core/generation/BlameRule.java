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
    public record TimeoutReport(int member, List<Integer> missing) {
        public TimeoutReport {
            missing = List.copyOf(missing);
        }
    }

    /**
     * @param memberCount the number of members
     * @param timeoutReports this generation's timeout reports
     * @param failedRounds the number of consecutive generations that timed out at the same step
     */
    public static BlameRule decide(int memberCount, List<TimeoutReport> timeoutReports, int failedRounds) {
        Optional<Integer> unreachableMember = missedByAll(memberCount, timeoutReports);
        if (unreachableMember.isPresent()) {
            return new BlameRule(unreachableMember, ReasonCode.BLAMED_BY_ALL.of(unreachableMember.get()));
        }
        Map<Integer, Integer> blameCounts = blameCounts(timeoutReports);
        if (failedRounds >= REPAIR_ROUNDS && !blameCounts.isEmpty()) {
            int mostBlamed = blameCounts.entrySet().stream()
                    .max(Map.Entry.<Integer, Integer>comparingByValue().thenComparing(Map.Entry.comparingByKey()))
                    .orElseThrow()
                    .getKey();
            return new BlameRule(Optional.of(mostBlamed), ReasonCode.LINK_BROKEN.of(failedRounds, mostBlamed));
        }
        return new BlameRule(Optional.empty(), ReasonCode.NOBODY_BLAMED.of());
    }

    /**
     * Returns a member that all others report as missing, if there are more than two members. Further reports cannot
     * clear that member.
     */
    public static Optional<Integer> missedByAll(int memberCount, Collection<TimeoutReport> timeoutReports) {
        return memberCount <= 2
                ? Optional.empty()
                : blameCounts(timeoutReports).entrySet().stream()
                        .filter(blamed -> blamed.getValue() == memberCount - 1)
                        .map(Map.Entry::getKey)
                        .min(Integer::compare);
    }

    private static Map<Integer, Integer> blameCounts(Collection<TimeoutReport> timeoutReports) {
        Map<Integer, Integer> blameCounts = new HashMap<>();
        for (TimeoutReport report : timeoutReports) {
            for (int missing : report.missing()) {
                if (missing != report.member()) {
                    blameCounts.merge(missing, 1, Integer::sum);
                }
            }
        }
        return blameCounts;
    }
}
