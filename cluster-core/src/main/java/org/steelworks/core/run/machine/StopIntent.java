package org.steelworks.core.run.machine;

import org.steelworks.core.reason.Reason;

/** Tracks why a run is ending before its last step, and how long a failed run may try to save a final checkpoint. */
final class StopIntent {
    /**
     * A failed run gives up on its final checkpoint after this long without progress, or after {@link #FAILING_SAVES}
     * failed saves.
     */
    private static final long FAILING_NS = 80_000_000_000L;

    private static final int FAILING_SAVES = 3;

    private final RunSaves saves;
    private Reason ending = Reason.NONE;
    private Reason failure = Reason.NONE;
    private long failUntilNs;
    /** The number of saves that had already failed when the end was requested. */
    private int failuresBeforeEnd;

    StopIntent(RunSaves saves) {
        this.saves = saves;
    }

    /** Whether the run ends with a checkpoint of its last decided step. */
    boolean isEnding() {
        return !ending.isEmpty();
    }

    /** Whether the run will end as failed rather than stopped. */
    boolean isFailing() {
        return !failure.isEmpty();
    }

    Reason reason() {
        return ending;
    }

    Reason failure() {
        return failure;
    }

    void end(Reason why) {
        if (!isEnding()) {
            failuresBeforeEnd = saves.failures();
        }
        ending = why;
    }

    void fail(Reason why, long nowNs) {
        failure = why;
        failUntilNs = nowNs + FAILING_NS;
    }

    void resume() {
        ending = Reason.NONE;
    }

    /**
     * Whether a failed run should stop waiting for its final checkpoint. Busy workers or a publication in progress
     * extend the deadline.
     */
    boolean givesUpSaving(boolean workersBusy, long nowNs) {
        if (workersBusy || saves.isPublishing()) {
            failUntilNs = nowNs + FAILING_NS;
        }
        return nowNs >= failUntilNs || saves.failures() - failuresBeforeEnd >= FAILING_SAVES;
    }

    /** Returns why saves are failing. A run that is ending reports only failures since the end was requested. */
    Reason saveTrouble() {
        return isEnding() && saves.failures() == failuresBeforeEnd ? Reason.NONE : saves.trouble();
    }
}
