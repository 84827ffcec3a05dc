package org.steelworks.ops.node.process;

/**
 * The exponential backoff for restarting a worker process. The backoff resets after a process has run long enough.
 *
 * <p>A slot is given up if its processes repeatedly fail in the same way during startup, because quick restarts would
 * not help. It is still retried occasionally, since the cause may be temporary.
 *
 * @param firstMs the delay before the first restart
 * @param longestMs the maximum delay
 * @param calmMs the uptime after which the backoff resets
 * @param giveUpAfter the number of consecutive identical startup failures after which the slot is given up
 * @param againMs the delay before a slot that was given up is retried
 */
record RestartSchedule(long firstMs, long longestMs, long calmMs, int giveUpAfter, long againMs) {
    static final RestartSchedule DEFAULT = new RestartSchedule(100, 10_000, 30_000, 5, 300_000);

    RestartSchedule {
        if (firstMs < 1 || longestMs < firstMs || calmMs < 1 || giveUpAfter < 1) {
            throw new IllegalArgumentException("a restart schedule needs 1 <= first <= longest, calm and tries >= 1");
        }
    }

    /**
     * A process exit.
     *
     * @param failure a one-sentence description, identical for identical failures
     * @param wasUp whether the process had reported that it was up
     */
    record End(String failure, boolean wasUp, long lifeMs) {}

    /**
     * The recent exits.
     *
     * @param rapid the number of consecutive exits since the backoff was reset
     * @param same the number of consecutive startup failures that equal {@code failure}
     */
    record History(int rapid, int same, String failure) {
        static final History NONE = new History(0, 0, "");
    }

    /**
     * The restart decision.
     *
     * @param restart false to give up the slot, and retry it after the pause
     */
    record Decision(boolean restart, long pauseMs, History history) {}

    Decision decide(History history, End end) {
        int rapid = end.lifeMs() >= calmMs ? 1 : history.rapid() + 1;
        boolean again = !end.wasUp() && end.failure().equals(history.failure());
        int same = end.wasUp() ? 0 : again ? history.same() + 1 : 1;
        History next = new History(rapid, same, end.failure());
        if (same >= giveUpAfter) {
            return new Decision(false, againMs, next);
        }
        long pause = Math.min(longestMs, firstMs << Math.min(rapid - 1, 30));
        return new Decision(true, pause, next);
    }
}
