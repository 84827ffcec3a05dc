package org.steelworks.core.job;

import java.time.Duration;

/**
 * Decides whether to restart a run that ended without a result. A crash during a journal outage does not count towards
 * the limit, because the run depends on the same database and would fail on any worker.
 */
final class RestartRule {
    private static final int MAX_DOUBLINGS = 10;

    private RestartRule() {}

    /**
     * The outcome of the rule.
     *
     * @param restarts the restarts without progress, including this one
     * @param giveUp whether the job fails instead of restarting
     */
    record Decision(int restarts, boolean giveUp) {}

    /**
     * @param before the restarts since the run last made progress
     * @param allowed the maximum number of such restarts
     */
    static Decision decide(int before, boolean journalFailed, int allowed) {
        int restarts = journalFailed ? before : before + 1;
        return new Decision(restarts, restarts > allowed);
    }

    /** Returns the backoff before restart number {@code restarts}. */
    static Duration pause(int restarts, Duration first) {
        return first.multipliedBy(1L << Math.max(0, Math.min(restarts - 1, MAX_DOUBLINGS)));
    }
}
