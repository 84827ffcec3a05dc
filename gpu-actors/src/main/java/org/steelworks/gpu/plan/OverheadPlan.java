package org.steelworks.gpu.plan;

/**
 * Estimates a run's startup and checkpointing time. The rates are not measured, and assume a small virtual machine with
 * an SSD.
 */
public final class OverheadPlan {
    /** Starting and ending a node and its workers. */
    private static final double PROCESS_SECONDS = 12;
    /** Loading the starting weights and touching a worker's memory for the first time. */
    private static final double MEMORY_BYTES_PER_SECOND = 400e6;
    /** Copying, checksumming and writing a checkpoint, which takes CPU time from the steps. */
    private static final double CHECKPOINT_BYTES_PER_SECOND = 500e6;

    private OverheadPlan() {}

    /** Returns the seconds for writing a checkpoint or an export. */
    public static double writeSeconds(long bytes) {
        return bytes / CHECKPOINT_BYTES_PER_SECOND;
    }

    /**
     * Returns the seconds spent on startup and all checkpoints, including the final one.
     *
     * @param workerBytes the memory of one worker
     */
    public static double seconds(long workerBytes, long checkpointBytes, long steps, long checkpointEvery) {
        double checkpoints = Math.max(1, Math.ceil((double) steps / checkpointEvery));
        return PROCESS_SECONDS
                + workerBytes / MEMORY_BYTES_PER_SECOND
                + checkpoints * checkpointBytes / CHECKPOINT_BYTES_PER_SECOND;
    }
}
