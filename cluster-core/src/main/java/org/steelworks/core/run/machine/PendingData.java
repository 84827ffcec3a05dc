package org.steelworks.core.run.machine;

import org.steelworks.core.generation.DataPlace;

/** Changes of the run's data and of its feed, which take effect with the next generation. */
final class PendingData {
    private DataPlace position = DataPlace.NONE;
    private boolean hasPending;
    private boolean feedMoved;

    /** Returns the step and generation at which the newest change took effect. */
    DataPlace position() {
        return position;
    }

    /** Whether a durable change has not taken effect yet. */
    boolean hasPending() {
        return hasPending;
    }

    boolean hasFeedMoved() {
        return feedMoved;
    }

    void recover(DataPlace current, boolean changePending, long generation) {
        // A generation far beyond this journal's comes from another cluster and does not apply to this cluster's
        // members.
        position = current.generation() > generation + 1 ? DataPlace.NONE : current;
        hasPending = changePending;
    }

    void markPending() {
        hasPending = true;
    }

    void feedMoved(boolean moved) {
        feedMoved = moved;
    }

    /** Marks the pending changes as applied from {@code generation} on, after {@code step} at the earliest. */
    void applyPending(long step, long generation) {
        hasPending = false;
        position = new DataPlace(Math.max(step, position.step()), generation);
    }
}
