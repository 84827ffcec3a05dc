package org.steelworks.core.step;

/** A member's snapshots. It writes one at a time, and a step that has to be saved waits for the one before. */
final class SnapshotTurn {
    private long step = -1;
    private long generation;
    private boolean writing;
    private long named = -1;

    /** The member enters a generation. The coordinator names a timed checkpoint again if one is still due. */
    void generation() {
        named = -1;
    }

    void name(long timedStep) {
        named = timedStep;
    }

    boolean isNamed(long ofStep) {
        return ofStep == named;
    }

    /** Whether the snapshot of this step is under way or done, in a generation whose parts still count. */
    boolean has(long ofStep, long since) {
        return step == ofStep && generation >= since;
    }

    /** Whether a snapshot is being written that no longer counts. */
    boolean isStale(long since) {
        return writing && generation < since;
    }

    boolean isWriting() {
        return writing;
    }

    void begin(long ofStep, long inGeneration) {
        step = ofStep;
        generation = inGeneration;
        writing = true;
    }

    void end() {
        writing = false;
    }

    /** The last step for which nothing is left to report, given the last step that is applied. */
    long savedThrough(long applied) {
        return writing ? Math.min(applied, step - 1) : applied;
    }
}
