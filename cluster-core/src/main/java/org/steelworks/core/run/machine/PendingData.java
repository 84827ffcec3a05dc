package org.steelworks.core.run.machine;

import org.steelworks.core.generation.DataPlace;

/** Changes of the run's data and of its feed, which take effect with the next generation. */
final class PendingData {
    private DataPlace place = DataPlace.NONE;
    private boolean waits;
    private boolean feedMoved;

    /** Where the newest change took effect. */
    DataPlace place() {
        return place;
    }

    /** Whether a durable change has not taken effect yet. */
    boolean waits() {
        return waits;
    }

    boolean hasFeedMoved() {
        return feedMoved;
    }

    void recover(DataPlace inForce, boolean changeWaits, long generation) {
        // A generation far beyond this journal's comes from another cluster and does not apply to this cluster's
        // members.
        place = inForce.generation() > generation + 1 ? DataPlace.NONE : inForce;
        waits = changeWaits;
    }

    void changed() {
        waits = true;
    }

    void feedMoved(boolean moved) {
        feedMoved = moved;
    }

    /** The waiting changes take effect with {@code generation}, after {@code step} at the earliest. */
    void takeEffect(long step, long generation) {
        waits = false;
        place = new DataPlace(Math.max(step, place.step()), generation);
    }
}
