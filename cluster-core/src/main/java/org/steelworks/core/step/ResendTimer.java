package org.steelworks.core.step;

/**
 * Schedules requests for missing items with exponential backoff. The first is due 50 ms after the last progress, and
 * the delay doubles up to 400 ms so that a slow peer is not flooded.
 */
final class ResendTimer {
    static final long INITIAL_DELAY_NS = 50_000_000L;
    static final long MAX_DELAY_NS = 400_000_000L;

    private long delayNs = INITIAL_DELAY_NS;
    private long waitingSinceNs;

    void reset(long nowNs) {
        delayNs = INITIAL_DELAY_NS;
        waitingSinceNs = nowNs;
    }

    void onProgress(long nowNs) {
        reset(nowNs);
    }

    boolean isDue(long nowNs) {
        return nowNs - waitingSinceNs >= delayNs;
    }

    void onRequestSent(long nowNs) {
        waitingSinceNs = nowNs;
        delayNs = Math.min(MAX_DELAY_NS, delayNs * 2);
    }
}
