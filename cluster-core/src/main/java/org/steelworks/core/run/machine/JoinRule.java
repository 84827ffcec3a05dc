package org.steelworks.core.run.machine;

/** Decides whether a joining worker is worth repeating the step in progress. Otherwise it joins after that step. */
final class JoinRule {
    private JoinRule() {}

    /**
     * Returns whether the larger generation would save more time on this step than has been spent on it. The pause for
     * the join is the same either way.
     *
     * @param leafSeconds the usual time of a leaf, or 0 if it has not been measured
     */
    static boolean repeatsStep(int leaves, int members, int membersAfterJoin, double leafSeconds, double spentSeconds) {
        return spentSeconds < (largestRange(leaves, members) - largestRange(leaves, membersAfterJoin)) * leafSeconds;
    }

    private static int largestRange(int leaves, int members) {
        return (leaves + members - 1) / members;
    }
}
