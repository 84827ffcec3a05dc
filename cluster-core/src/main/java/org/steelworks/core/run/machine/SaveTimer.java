package org.steelworks.core.run.machine;

/**
 * Chooses the step of a timed checkpoint ({@code checkpoint.every_minutes}) or of a retry. Every member must receive the
 * request before it decides that step, so the step lies a few seconds ahead. If a member receives it too late, the next
 * attempt looks twice as far ahead.
 */
final class SaveTimer {
    /** The chosen step is at least this far ahead, at the recent step rate. */
    private static final long LEAD_NS = 1_000_000_000L;

    private static final int MAX_DOUBLINGS = 6;

    private final long intervalNs;
    private long lastSaveNs = -1;
    private long windowStartNs;
    private long stepsInWindow;
    private long stepsInPreviousWindow;
    private int misses;
    private long targetStep = -1;

    /** @param intervalNs time between checkpoints, 0 for no timed ones */
    SaveTimer(long intervalNs) {
        this.intervalNs = intervalNs;
    }

    /** Call while the run trains. The first call starts the timer. */
    void tick(long nowNs) {
        if (lastSaveNs < 0) {
            lastSaveNs = nowNs;
            windowStartNs = nowNs;
        }
        if (nowNs - windowStartNs >= LEAD_NS) {
            windowStartNs = nowNs;
            stepsInPreviousWindow = stepsInWindow;
            stepsInWindow = 0;
        }
    }

    void onStepsDecided(long count) {
        stepsInWindow += count;
    }

    boolean isDue(long nowNs) {
        return intervalNs > 0 && lastSaveNs >= 0 && nowNs - lastSaveNs >= intervalNs;
    }

    /** Chooses the step to save. */
    void chooseTargetStep(long decidedStep) {
        targetStep = decidedStep + ((1 + stepsInPreviousWindow + stepsInWindow) << misses);
    }

    /** Returns the step that members are asked to save, or -1. */
    long targetStep() {
        return targetStep;
    }

    /** Clears the chosen step, as members do when they enter a generation. */
    void onGeneration() {
        targetStep = -1;
    }

    /** Handles an abandoned checkpoint. If it was the requested one, a new step will be chosen. */
    void onAbandoned(long step) {
        if (step == targetStep) {
            targetStep = -1;
        }
    }

    /** Handles a request that reached a member too late. */
    void onMissed(long step) {
        if (step == targetStep) {
            misses = Math.min(MAX_DOUBLINGS, misses + 1);
        }
    }

    /** A checkpoint of any kind restarts the timer. */
    void onPublished(long step, long nowNs) {
        lastSaveNs = nowNs;
        if (step >= targetStep) {
            targetStep = -1;
            misses = 0;
        }
    }
}
