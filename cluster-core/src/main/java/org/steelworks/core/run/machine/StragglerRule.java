package org.steelworks.core.run.machine;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.generation.Member;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Detects stragglers. A member is slow when its leaves take at least {@link #SLOW_FACTOR} times the median of the other
 * members, in two consecutive reports. It is steady again when they take less than {@link #STEADY_FACTOR} times the median,
 * also twice in a row. Members report every few steps and give the time of their fastest step, so a single pause does
 * not count.
 */
final class StragglerRule {
    static final int SLOW_FACTOR = 3;
    static final int STEADY_FACTOR = 2;
    private static final int REQUIRED_REPORTS = 2;
    /** Smaller differences are noise, as seen with small models. */
    private static final long MIN_DIFFERENCE_NS = 20_000_000;

    private final Map<Member, Long> computeNsByMember = new HashMap<>();
    private final Map<Member, Integer> consecutiveReports = new HashMap<>();
    private final Set<Member> slow = new HashSet<>();

    /**
     * A change in a member's straggler status.
     *
     * @param slow true if the member became slow, false if it recovered
     * @param reason a description of the change
     */
    record StatusChange(boolean slow, Reason reason) {}

    /**
     * Records how long a member takes for its leaves of one step. Leaf counts differ by at most one between members.
     *
     * @param memberCount the number of members in the generation
     * @return the change in status, or null if there is none
     */
    StatusChange onReport(Member member, long computeNs, int memberCount) {
        computeNsByMember.put(member, computeNs);
        if (computeNsByMember.size() < memberCount || memberCount < 2) {
            return null;
        }
        long medianNs = medianOfOthers(member);
        boolean isSlow = slow.contains(member);
        boolean crossedThreshold = isSlow
                ? computeNs < STEADY_FACTOR * medianNs
                : computeNs >= SLOW_FACTOR * medianNs && computeNs - medianNs >= MIN_DIFFERENCE_NS;
        if (!crossedThreshold) {
            consecutiveReports.remove(member);
            return null;
        }
        if (consecutiveReports.merge(member, 1, Integer::sum) < REQUIRED_REPORTS) {
            return null;
        }
        consecutiveReports.remove(member);
        if (isSlow) {
            slow.remove(member);
            return new StatusChange(false, ReasonCode.STEADY.of());
        }
        slow.add(member);
        return new StatusChange(
                true,
                ReasonCode.SLOW.of(
                        String.format(Locale.ROOT, "%.3g", computeNs / 1e9),
                        String.format(Locale.ROOT, "%.3g", medianNs / 1e9),
                        Math.round((double) computeNs / Math.max(1, medianNs))));
    }

    private long medianOfOthers(Member member) {
        long[] others = computeNsByMember.entrySet().stream()
                .filter(entry -> !entry.getKey().equals(member))
                .mapToLong(Map.Entry::getValue)
                .sorted()
                .toArray();
        return others[(others.length - 1) / 2];
    }
}
