package org.steelworks.core.run.machine;

import org.steelworks.core.reason.Reason;

/** Why a run is to end before its last step, and how long a failed run may try to save a last checkpoint. */
final class StopIntent {
    /** A run that has failed gives up its last checkpoint after this long without progress, or after this many failed saves. */
    private static final long FAILING_NS = 80_000_000_000L;

    private static final int FAILING_SAVES = 3;

    private final RunSaves saves;
    private Reason ending = Reason.NONE;
    private Reason failure = Reason.NONE;
    private long failUntilNs;
    /** Saves that had failed when the run was told to end. */
    private int failuresBeforeEnd;

    StopIntent(RunSaves saves) {
        this.saves = saves;
    }

    /** Whether the run ends with a checkpoint of its last decided step. */
    boolean isEnding() {
        return !ending.isEmpty();
    }

    /** Whether it then counts as failed, not as stopped. */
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

    /** Whether a failed run stops waiting for its last checkpoint. Work of a worker or on the checkpoint extends the time. */
    boolean givesUpSaving(boolean workersBusy, long nowNs) {
        if (workersBusy || saves.isPublishing()) {
            failUntilNs = nowNs + FAILING_NS;
        }
        return nowNs >= failUntilNs || saves.failures() - failuresBeforeEnd >= FAILING_SAVES;
    }

    /** Why saves fail. A run that is ending reports only failures since it was told to end. */
    Reason saveTrouble() {
        return isEnding() && saves.failures() == failuresBeforeEnd ? Reason.NONE : saves.trouble();
    }
}
