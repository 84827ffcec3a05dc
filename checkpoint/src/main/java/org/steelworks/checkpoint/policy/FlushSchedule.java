package org.steelworks.checkpoint.policy;

/**
 * Decides when to fsync ledger lines, by their count and age.
 *
 * @param maxUnsyncedLines the maximum number of unsynced lines
 * @param maxAgeNs the maximum time that a line stays unsynced, in nanoseconds
 */
public record FlushSchedule(int maxUnsyncedLines, long maxAgeNs) {
    /** Flushes every 5 lines or 1 s. A 2.3 ms flush costs under 1% of a 350 ms step. */
    public static final FlushSchedule DEFAULT = new FlushSchedule(5, 1_000_000_000L);

    /** Whether to flush now, and why. */
    public record Decision(boolean due, String reason) {}

    public FlushSchedule {
        if (maxUnsyncedLines < 1 || maxAgeNs < 1) {
            throw new IllegalArgumentException("a flush schedule needs at least 1 line and 1 ns");
        }
    }

    /**
     * @param unsyncedLines the number of lines written but not yet synced
     * @param oldestAgeNs the age of the oldest such line
     */
    public Decision decide(int unsyncedLines, long oldestAgeNs) {
        if (unsyncedLines == 0) {
            return new Decision(false, "nothing waits");
        }
        if (unsyncedLines >= maxUnsyncedLines) {
            return new Decision(true, unsyncedLines + " lines wait, the limit is " + maxUnsyncedLines);
        }
        if (oldestAgeNs >= maxAgeNs) {
            return new Decision(
                    true,
                    "the oldest line waits " + oldestAgeNs / 1_000_000 + " ms, the limit is " + maxAgeNs / 1_000_000
                            + " ms");
        }
        return new Decision(
                false, unsyncedLines + " lines wait, less than " + maxUnsyncedLines + " and not long enough");
    }
}
