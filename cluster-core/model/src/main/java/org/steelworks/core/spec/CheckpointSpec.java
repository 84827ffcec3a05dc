package org.steelworks.core.spec;

/**
 * The checkpoint settings of a run.
 *
 * @param dir the checkpoint folder, or null for {@code checkpoints} in the run's folder
 * @param everySteps the interval in steps. The last step is always saved
 * @param everyMinutes the time since the last checkpoint that triggers an additional one, or 0 to disable
 * @param keep the number of recent checkpoints to keep
 * @param keepEvery checkpoints at multiples of this step are never deleted, or 0 to disable
 * @param mirror the S3 URL to which the run is copied, or null
 */
public record CheckpointSpec(
        String dir, long everySteps, double everyMinutes, int keep, long keepEvery, String mirror) {
    public CheckpointSpec {
        if (everySteps < 1 || keep < 1) {
            throw new IllegalArgumentException(
                    "checkpoint.every_steps and checkpoint.keep must be at least 1, they are " + everySteps + " and "
                            + keep);
        }
    }

    /** {@link #everyMinutes} in nanoseconds. */
    public long everyNs() {
        return (long) Math.ceil(everyMinutes * 60e9);
    }

    /**
     * Returns the maximum number of timed checkpoints that a run of this duration retains, in addition to the
     * step-based ones.
     */
    public long maxTimedCheckpoints(double runMinutes) {
        return everyMinutes == 0 ? 0 : (long) Math.min(keep, runMinutes / everyMinutes);
    }
}
