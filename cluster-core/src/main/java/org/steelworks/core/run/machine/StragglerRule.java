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
 * Which member all others wait for: one whose leaves take {@link #SLOW} times as long as the others' in the middle, twice in a row.
 * It is steady again once they take less than {@link #STEADY} times as long, twice in a row. Members say how fast they are every few
 * steps, and each time mean their fastest step, so that a pause makes nobody slow.
 */
final class StragglerRule {
    static final int SLOW = 3;
    static final int STEADY = 2;
    private static final int TIMES = 2;
    /** Less than that is noise of a small model. */
    private static final long LEAST_NS = 20_000_000;

    private final Map<Member, Long> leavesNs = new HashMap<>();
    private final Map<Member, Integer> turns = new HashMap<>();
    private final Set<Member> slow = new HashSet<>();

    /**
     * Something that was not known before.
     *
     * @param slow whether the member is slow now, or is no more
     * @param reason a sentence
     */
    record Finding(boolean slow, Reason reason) {}

    /**
     * A member says how long its leaves of a step take it. All have as many of them, or one more.
     *
     * @param members of the generation
     * @return null where that is nothing new
     */
    Finding said(Member member, long ns, int members) {
        leavesNs.put(member, ns);
        if (leavesNs.size() < members || members < 2) {
            return null;
        }
        long others = middleOfOthers(member);
        boolean isSlow = slow.contains(member);
        boolean other = isSlow ? ns < STEADY * others : ns >= SLOW * others && ns - others >= LEAST_NS;
        if (!other) {
            turns.remove(member);
            return null;
        }
        if (turns.merge(member, 1, Integer::sum) < TIMES) {
            return null;
        }
        turns.remove(member);
        if (isSlow) {
            slow.remove(member);
            return new Finding(false, ReasonCode.STEADY.of());
        }
        slow.add(member);
        return new Finding(
                true,
                ReasonCode.SLOW.of(
                        String.format(Locale.ROOT, "%.3g", ns / 1e9),
                        String.format(Locale.ROOT, "%.3g", others / 1e9),
                        Math.round((double) ns / Math.max(1, others))));
    }

    private long middleOfOthers(Member member) {
        long[] others = leavesNs.entrySet().stream()
                .filter(entry -> !entry.getKey().equals(member))
                .mapToLong(Map.Entry::getValue)
                .sorted()
                .toArray();
        return others[(others.length - 1) / 2];
    }
}
