package org.steelworks.core.run.machine;

import java.util.Optional;

/** Owns a coordinator's rollback, from its cause until its chapter begins. There is at most one. */
final class Rollbacks {
    private enum Stage {
        NONE,
        /** The run folder records it, and no worker has been admitted. */
        RECOVERED,
        /** Replicas differ, and a vote first looks for the cause. */
        AWAITS_VOTE,
        /** The workers' state must be discarded. */
        DUE
    }

    private Stage stage = Stage.NONE;
    private PendingRollback rollback;

    /** @param recorded null if the folder records none */
    void recover(PendingRollback recorded) {
        set(recorded == null ? Stage.NONE : Stage.RECOVERED, recorded);
    }

    Optional<PendingRollback> takeRecovered() {
        Optional<PendingRollback> recovered = Optional.ofNullable(in(Stage.RECOVERED));
        recovered.ifPresent(taken -> clear());
        return recovered;
    }

    void deferUntilVote(PendingRollback next) {
        set(Stage.AWAITS_VOTE, next);
    }

    /** Null unless a rollback waits for a vote. */
    PendingRollback deferred() {
        return in(Stage.AWAITS_VOTE);
    }

    void setDue(PendingRollback next) {
        set(Stage.DUE, next);
    }

    /** Null unless the workers' state must be discarded. */
    PendingRollback due() {
        return in(Stage.DUE);
    }

    void clear() {
        set(Stage.NONE, null);
    }

    private PendingRollback in(Stage expected) {
        return stage == expected ? rollback : null;
    }

    private void set(Stage nextStage, PendingRollback next) {
        stage = nextStage;
        rollback = next;
    }
}
