package org.steelworks.ops.node.process;

/**
 * The exponential backoff for restarting a worker process. The backoff resets after a process has run long enough.
 *
 * <p>A slot is given up if its processes repeatedly fail in the same way during startup, because quick restarts would
 * not help. It is still retried occasionally, since the cause may be temporary.
 *
 * @param initialDelayMs the delay before the first restart
 * @param maxDelayMs the maximum delay
 * @param stableUptimeMs the uptime after which the backoff resets
 * @param giveUpAfter the number of consecutive identical startup failures after which the slot is given up
 * @param retryDelayMs the delay before a slot that was given up is retried
 * @param startupIdleMs how long a process that is not up yet may be idle before it is killed
 */
record RestartSchedule(
        long initialDelayMs,
        long maxDelayMs,
        long stableUptimeMs,
        int giveUpAfter,
        long retryDelayMs,
        long startupIdleMs) {
    static final RestartSchedule DEFAULT = new RestartSchedule(100, 10_000, 30_000, 5, 300_000, 180_000);

    RestartSchedule {
        if (initialDelayMs < 1 || maxDelayMs < initialDelayMs || stableUptimeMs < 1 || giveUpAfter < 1) {
            throw new IllegalArgumentException("a restart schedule needs 1 <= first <= longest, calm and tries >= 1");
        }
    }

    /**
     * A process exit.
     *
     * @param failure a one-sentence description, identical for identical failures
     * @param wasUp whether the process had reported that it was up
     */
    record Exit(String failure, boolean wasUp, long uptimeMs) {}

    /**
     * The recent exits.
     *
     * @param rapidExits the number of consecutive exits since the backoff was reset
     * @param identicalFailures the number of consecutive startup failures that equal {@code failure}
     */
    record History(int rapidExits, int identicalFailures, String failure) {
        static final History NONE = new History(0, 0, "");
    }

    /**
     * The restart decision.
     *
     * @param restart false to give up the slot, and retry it after the pause
     */
    record Decision(boolean restart, long delayMs, History history) {}

    Decision decide(History history, Exit exit) {
        int rapidExits = exit.uptimeMs() >= stableUptimeMs ? 1 : history.rapidExits() + 1;
        boolean repeated = !exit.wasUp() && exit.failure().equals(history.failure());
        int identicalFailures = exit.wasUp() ? 0 : repeated ? history.identicalFailures() + 1 : 1;
        History next = new History(rapidExits, identicalFailures, exit.failure());
        if (identicalFailures >= giveUpAfter) {
            return new Decision(false, retryDelayMs, next);
        }
        long pause = Math.min(maxDelayMs, initialDelayMs << Math.min(rapidExits - 1, 30));
        return new Decision(true, pause, next);
    }
}
