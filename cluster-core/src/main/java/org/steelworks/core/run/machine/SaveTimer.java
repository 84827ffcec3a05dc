package org.steelworks.core.run.machine;

/**
 * Chooses the step of a timed checkpoint ({@code checkpoint.every_minutes}). Every member must receive the request
 * before it decides that step, so the step lies a few seconds ahead. If a member receives it too late, the next attempt
 * looks twice as far ahead.
 */
final class SaveTimer {
    /** The chosen step is at least this far ahead, at the recent step rate. */
    private static final long LEAD_NS = 1_000_000_000L;

    private static final int MAX_DOUBLINGS = 6;

    private final long everyNs;
    private long savedNs = -1;
    private long markNs;
    private long stepsSinceMark;
    private long stepsBeforeMark;
    private int misses;
    private long targetStep = -1;

    /** @param everyNs time between checkpoints, 0 for no timed ones */
    SaveTimer(long everyNs) {
        this.everyNs = everyNs;
    }

    /** Call while the run trains. The first call starts the timer. */
    void tick(long nowNs) {
        if (savedNs < 0) {
            savedNs = nowNs;
            markNs = nowNs;
        }
        if (nowNs - markNs >= LEAD_NS) {
            markNs = nowNs;
            stepsBeforeMark = stepsSinceMark;
            stepsSinceMark = 0;
        }
    }

    void stepsDecided(long count) {
        stepsSinceMark += count;
    }

    boolean isDue(long nowNs) {
        return everyNs > 0 && savedNs >= 0 && nowNs - savedNs >= everyNs;
    }

    /** Chooses the step to save. */
    void name(long decided) {
        targetStep = decided + ((1 + stepsBeforeMark + stepsSinceMark) << misses);
    }

    /** Returns the step that members are asked to save, or -1. */
    long targetStep() {
        return targetStep;
    }

    /** Clears the chosen step, as members do when they enter a generation. */
    void onGeneration() {
        targetStep = -1;
    }

    /** Handles an abandoned checkpoint. If it was the timed one, a new step will be chosen. */
    void missed(long step) {
        if (step == targetStep) {
            targetStep = -1;
            misses = Math.min(MAX_DOUBLINGS, misses + 1);
        }
    }

    /** A checkpoint of any kind restarts the timer. */
    void published(long step, long nowNs) {
        savedNs = nowNs;
        if (step >= targetStep) {
            targetStep = -1;
            misses = 0;
        }
    }
}
