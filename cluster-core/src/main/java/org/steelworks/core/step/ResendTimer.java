package org.steelworks.core.step;

import java.util.function.LongSupplier;

/**
 * Schedules requests for missing items with exponential backoff. The first is due 50 ms and a round trip after the
 * last progress, because a distant peer's bytes arrive in bursts. The delay doubles up to 400 ms so that a slow peer is
 * not flooded.
 */
final class ResendTimer {
    static final long INITIAL_DELAY_NS = 50_000_000L;
    static final long MAX_DELAY_NS = 400_000_000L;

    private final LongSupplier roundTripNs;
    private long delayNs = INITIAL_DELAY_NS;
    private long waitingSinceNs;

    ResendTimer(LongSupplier roundTripNs) {
        this.roundTripNs = roundTripNs;
    }

    void reset(long nowNs) {
        delayNs = INITIAL_DELAY_NS;
        waitingSinceNs = nowNs;
    }

    void onProgress(long nowNs) {
        reset(nowNs);
    }

    boolean isDue(long nowNs) {
        return nowNs - waitingSinceNs >= Math.min(MAX_DELAY_NS, delayNs + roundTripNs.getAsLong());
    }

    void onRequestSent(long nowNs) {
        waitingSinceNs = nowNs;
        delayNs = Math.min(MAX_DELAY_NS, delayNs * 2);
    }
}
