package org.steelworks.core.run;

import java.util.Set;
import org.steelworks.core.id.RunId;
import org.steelworks.core.job.RunUpdate;

/**
 * The life of a run under one coordinator. It owns the requests to stop, suspend and pause, and the run's result. An
 * illegal transition throws. {@code docs/internals/protocol.md} shows the legal ones.
 */
final class RunLife {
    enum State {
        /** No generation has run under this coordinator yet. */
        STARTING,
        TRAINING,
        /** Storage is beginning a new chapter, and no worker is admitted. */
        ROLLING_BACK,
        /** The members are audited and save a checkpoint. The run trains on if it cannot save. */
        PAUSING,
        /** A stop or suspension waits for workers that may hold unsaved steps. */
        STOPPING,
        /** The members save the checkpoint of a stop or suspension. */
        SAVING,
        /** The result is decided. It is journalled, and the files are mirrored and closed. */
        MIRRORING,
        /** The scheduler has been told the result. */
        ENDED;

        Set<State> successors() {
            return switch (this) {
                case STARTING -> Set.of(TRAINING, ROLLING_BACK, PAUSING, STOPPING, MIRRORING);
                case TRAINING -> Set.of(ROLLING_BACK, PAUSING, STOPPING, MIRRORING);
                case ROLLING_BACK -> Set.of(TRAINING, PAUSING, STOPPING, MIRRORING);
                case PAUSING -> Set.of(TRAINING, ROLLING_BACK, STOPPING, MIRRORING);
                case STOPPING -> Set.of(SAVING, ROLLING_BACK, MIRRORING);
                case SAVING -> Set.of(STOPPING, ROLLING_BACK, MIRRORING);
                case MIRRORING -> Set.of(ENDED);
                case ENDED -> Set.of();
            };
        }
    }

    /** A request replaces the ones before it in this order.  */
    enum Request {
        NONE(State.TRAINING),
        PAUSE(State.PAUSING),
        SUSPEND(State.STOPPING),
        STOP(State.STOPPING);

        private final State state;

        Request(State state) {
            this.state = state;
        }
    }

    private final RunId run;
    private State state = State.STARTING;
    private Request request = Request.NONE;
    private RunUpdate result;
    private boolean releasesWorkers = true;

    RunLife(RunId run) {
        this.run = run;
    }

    boolean is(State expected) {
        return state == expected;
    }

    Request request() {
        return request;
    }

    boolean hasResult() {
        return result != null;
    }

    /** Whether the run neither changes its chapter nor has a result. */
    boolean admitsWorkers() {
        return !hasResult() && state != State.ROLLING_BACK;
    }

    /** A request during a rollback takes effect when the new chapter has begun. */
    void onRequest(Request next) {
        if (!hasResult() && next.compareTo(request) > 0) {
            follow(next);
        }
    }

    /** Drops a request to pause. The scheduler repeats it once the run can save. */
    void onCannotSave() {
        if (request == Request.PAUSE) {
            follow(Request.NONE);
        }
    }

    private void follow(Request next) {
        request = next;
        if (admitsWorkers()) {
            enter(next.state);
        }
    }

    void onGenerationRuns() {
        if (state == State.STARTING) {
            enter(State.TRAINING);
        }
    }

    void onSaveBegins() {
        enter(State.SAVING);
    }

    void onChapterRequested() {
        enter(State.ROLLING_BACK);
    }

    void onChapterBegun() {
        if (state == State.ROLLING_BACK) {
            enter(request.state);
        }
    }

    void onResult(RunUpdate decided) {
        if (hasResult()) {
            throw new IllegalStateException("run " + run + " cannot end with " + decided + " after " + result);
        }
        enter(State.MIRRORING);
        result = decided;
    }

    /** Leaves the workers claimed, so that they keep their state for the next coordinator. */
    void onWorkersLeft() {
        releasesWorkers = false;
    }

    boolean releasesWorkers() {
        return releasesWorkers;
    }

    void onClosed() {
        enter(State.ENDED);
    }

    /** The final update for the scheduler, or null before {@link #onResult}. */
    RunUpdate result() {
        return result;
    }

    private void enter(State next) {
        if (next != state && !state.successors().contains(next)) {
            throw new IllegalStateException("run " + run + " cannot change from " + state + " to " + next);
        }
        state = next;
    }
}
