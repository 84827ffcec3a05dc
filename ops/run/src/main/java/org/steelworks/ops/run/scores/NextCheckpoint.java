package org.steelworks.ops.run.scores;

/** The next action when scoring a run's checkpoints. */
public sealed interface NextCheckpoint {
    /** Score the checkpoint of this step. */
    record Evaluate(long step) implements NextCheckpoint {}

    /** No unscored checkpoint exists, but the run is still training. */
    record Wait() implements NextCheckpoint {}

    /**
     * All checkpoints are scored, and the run has ended.
     *
     * @param reason the reason that the run ended
     */
    record End(String reason) implements NextCheckpoint {}
}
