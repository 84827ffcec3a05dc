package org.steelworks.core.progress;

/**
 * How long an operation may go without progress before it counts as hung. The limit is a multiple of the longest measured interval
 * between two signs of progress. It doubles after each verdict, so an operation that is only slow completes on a later attempt. The
 * total duration of an operation is never limited. Not thread-safe.
 */
public final class StallLimit {
    /** The limit is this many times the longest measured interval. */
    public static final int FACTOR = 4;

    /** Halves the weight of a measurement in about 35 completed operations. */
    private static final double DECAY = 0.98;
    /** Keeps the limit within a {@code long}. */
    private static final int MAX_DOUBLINGS = 16;

    private long longestNs;
    private int doublings;

    /** Records an interval between two signs of progress. */
    public void measured(long intervalNs) {
        longestNs = Math.max(longestNs, intervalNs);
    }

    /** An operation was declared hung. */
    public void exceeded() {
        doublings = Math.min(MAX_DOUBLINGS, doublings + 1);
    }

    /** An operation completed. Earlier verdicts are forgotten, and old measurements count less. */
    public void completed() {
        doublings = 0;
        longestNs = (long) (longestNs * DECAY);
    }

    /** @param floorNs the limit while all measured intervals are short */
    public long limitNs(long floorNs) {
        return Math.max(floorNs, FACTOR * longestNs) << doublings;
    }
}
