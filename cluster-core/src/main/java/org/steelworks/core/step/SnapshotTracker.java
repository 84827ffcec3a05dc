package org.steelworks.core.step;

/**
 * Tracks a member's checkpoint snapshots. Only one is written at a time, so a step that must be saved waits for the
 * previous snapshot.
 */
final class SnapshotTracker {
    private long step = -1;
    private long generation;
    private boolean writing;
    private long requestedStep = -1;

    /**
     * Clears the pending request for a time-based checkpoint when a generation starts. The coordinator repeats the
     * request if it is still due.
     */
    void generation() {
        requestedStep = -1;
    }

    void request(long timedStep) {
        requestedStep = timedStep;
    }

    boolean isRequested(long snapshotStep) {
        return snapshotStep == requestedStep;
    }

    /** Returns whether this step's snapshot is in progress or done, and began in generation {@code minGeneration} or later. */
    boolean has(long snapshotStep, long minGeneration) {
        return step == snapshotStep && generation >= minGeneration;
    }

    /** Returns whether a snapshot from before generation {@code minGeneration} is still being written. */
    boolean isStale(long minGeneration) {
        return writing && generation < minGeneration;
    }

    boolean isWriting() {
        return writing;
    }

    void begin(long snapshotStep, long snapshotGeneration) {
        step = snapshotStep;
        generation = snapshotGeneration;
        writing = true;
    }

    void end() {
        writing = false;
    }

    /** Returns the newest step, up to {@code applied}, through which no snapshot is pending. */
    long savedThrough(long applied) {
        return writing ? Math.min(applied, step - 1) : applied;
    }
}
