package org.steelworks.ops.run.scores;

/** What whoever scores a run's checkpoints is to do. */
public sealed interface NextCheckpoint {
    /** Score the checkpoint of this step. */
    record Take(long step) implements NextCheckpoint {}

    /** There is none yet: the run trains. */
    record Wait() implements NextCheckpoint {}

    /**
     * All are scored, and there will be no more.
     *
     * @param why the run makes no more of them
     */
    record End(String why) implements NextCheckpoint {}
}
