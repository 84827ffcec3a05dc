package org.steelworks.core.spec;

/**
 * When and where a run saves.
 *
 * @param dir folder of checkpoints, or null for {@code checkpoints} in the run's folder
 * @param everySteps steps between checkpoints; the last step is always saved
 * @param everyMinutes time after which a checkpoint is saved between those; 0 for never
 * @param keep newest checkpoints kept
 * @param keepEvery checkpoints at multiples of this step are never deleted; 0 for none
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

    /** How many timed checkpoints a run of this duration keeps at most, besides the others. */
    public long timedKept(double runMinutes) {
        return everyMinutes == 0 ? 0 : (long) Math.min(keep, runMinutes / everyMinutes);
    }
}
