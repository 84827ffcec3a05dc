package org.steelworks.core.run.machine;

import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** Tracks why a run is ending before its last step, and how long a failed run may try to save a final checkpoint. */
final class StopIntent {
    /**
     * A failed run gives up on its final checkpoint after this long without progress, or after {@link #MAX_FINAL_SAVE_FAILURES}
     * failed saves.
     */
    private static final long FINAL_SAVE_TIMEOUT_NS = 80_000_000_000L;

    private static final int MAX_FINAL_SAVE_FAILURES = 3;

    private final CheckpointScheduler saves;
    private Reason endReason = Reason.NONE;
    private Reason failure = Reason.NONE;
    private Reason dataDamage = Reason.NONE;
    private long saveDeadlineNs;
    /** The number of saves that had already failed when the end was requested. */
    private int failuresBeforeEnd;

    StopIntent(CheckpointScheduler saves) {
        this.saves = saves;
    }

    /** Whether the run ends with a checkpoint of its last decided step. */
    boolean isEnding() {
        return !endReason.isEmpty();
    }

    /** Whether the end is only for a pause or a drain. Their requests are repeated, so they can wait for missing workers. */
    boolean canWait() {
        return !isFailing() && (endReason.is(ReasonCode.PAUSED) || endReason.is(ReasonCode.DRAIN_SAVE));
    }

    /** Whether the run will end as failed rather than stopped. */
    boolean isFailing() {
        return !failure.isEmpty();
    }

    Reason reason() {
        return endReason;
    }

    Reason failure() {
        return failure;
    }

    /** Returns why the run's data is damaged, or an empty reason. Such a run never completes. */
    Reason dataDamage() {
        return dataDamage;
    }

    void onDataDamaged(Reason reason) {
        dataDamage = reason;
    }

    void requestEnd(Reason reason) {
        if (!isEnding()) {
            failuresBeforeEnd = saves.failures();
        }
        endReason = reason;
    }

    void fail(Reason reason, long nowNs) {
        failure = reason;
        saveDeadlineNs = nowNs + FINAL_SAVE_TIMEOUT_NS;
    }

    void resume() {
        endReason = Reason.NONE;
    }

    /**
     * Whether a failed run should stop waiting for its final checkpoint. Busy workers or a publication in progress
     * extend the deadline.
     */
    boolean shouldAbandonFinalSave(boolean workersBusy, long nowNs) {
        if (workersBusy || saves.isPublishing()) {
            saveDeadlineNs = nowNs + FINAL_SAVE_TIMEOUT_NS;
        }
        return nowNs >= saveDeadlineNs || saves.failures() - failuresBeforeEnd >= MAX_FINAL_SAVE_FAILURES;
    }

    /** Returns why saves are failing. A run that is ending reports only failures since the end was requested. */
    Reason saveFailureReason() {
        return isEnding() && saves.failures() == failuresBeforeEnd ? Reason.NONE : saves.failureReason();
    }
}
