package org.steelworks.core.schedule;

import java.time.Duration;

/**
 * Decides whether to restart a run that ended without a result. A crash during a journal outage does not count towards
 * the limit, because the run depends on the same database and would fail on any worker.
 */
public final class RestartRule {
    private static final int MAX_DOUBLINGS = 10;

    private RestartRule() {}

    /**
     * The outcome of the rule.
     *
     * @param restarts the restarts without progress, including this one
     * @param giveUp whether the job fails instead of restarting
     */
    public record Decision(int restarts, boolean giveUp) {}

    /**
     * @param previousRestarts the restarts since the run last made progress
     * @param maxRestarts the maximum number of such restarts
     */
    public static Decision decide(int previousRestarts, boolean journalFailed, int maxRestarts) {
        int restarts = journalFailed ? previousRestarts : previousRestarts + 1;
        return new Decision(restarts, restarts > maxRestarts);
    }

    /** Returns the backoff before restart number {@code restarts}. */
    public static Duration backoff(int restarts, Duration initialBackoff) {
        return initialBackoff.multipliedBy(1L << Math.max(0, Math.min(restarts - 1, MAX_DOUBLINGS)));
    }
}
