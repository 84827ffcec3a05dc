package org.steelworks.core.step;

/**
 * Schedules requests for missing items with exponential backoff. The first is due 50 ms after the last progress, and
 * the delay doubles up to 400 ms so that a slow peer is not flooded.
 */
final class RepairTimer {
    static final long INITIAL_DELAY_NS = 50_000_000L;
    static final long MAX_DELAY_NS = 400_000_000L;

    private long waitNs = INITIAL_DELAY_NS;
    private long sinceNs;

    void reset(long nowNs) {
        waitNs = INITIAL_DELAY_NS;
        sinceNs = nowNs;
    }

    void progress(long nowNs) {
        reset(nowNs);
    }

    boolean due(long nowNs) {
        return nowNs - sinceNs >= waitNs;
    }

    void onRequestSent(long nowNs) {
        sinceNs = nowNs;
        waitNs = Math.min(MAX_DELAY_NS, waitNs * 2);
    }
}
