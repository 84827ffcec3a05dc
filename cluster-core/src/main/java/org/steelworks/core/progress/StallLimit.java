package org.steelworks.core.progress;

/**
 * An adaptive timeout after which an operation without progress is considered hung. The timeout is a multiple of the
 * longest measured interval between progress signals. It doubles each time it expires, so a slow operation can complete
 * on a retry. The total duration of an operation is never limited. Not thread-safe.
 */
public final class StallLimit {
    /** The ratio of the timeout to the longest measured interval. */
    public static final int FACTOR = 4;

    /** The decay factor per completed operation, which gives a half-life of about 35 operations. */
    private static final double DECAY = 0.98;
    /** Keeps the limit within a {@code long}. */
    private static final int MAX_DOUBLINGS = 16;

    private long maxIntervalNs;
    private int doublings;

    /** Records an interval between two progress signals. */
    public void recordInterval(long intervalNs) {
        maxIntervalNs = Math.max(maxIntervalNs, intervalNs);
    }

    /** Doubles the timeout after an operation was declared hung. */
    public void recordTimeout() {
        doublings = Math.min(MAX_DOUBLINGS, doublings + 1);
    }

    /** Records a completed operation, which resets the backoff and decays the longest measured interval. */
    public void recordCompletion() {
        doublings = 0;
        maxIntervalNs = (long) (maxIntervalNs * DECAY);
    }

    /**
     * Returns the current timeout.
     *
     * @param floorNs the minimum timeout
     */
    public long limitNs(long floorNs) {
        return Math.max(floorNs, FACTOR * maxIntervalNs) << doublings;
    }
}
