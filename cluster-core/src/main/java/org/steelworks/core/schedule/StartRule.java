package org.steelworks.core.schedule;

/**
 * Prevents a crash loop if starting a job crashes the control node. A crashing node cannot write anything, so each
 * start is counted in the journal beforehand. The increment is undone while the run is only waiting, and on an orderly
 * shutdown.
 */
public final class StartRule {
    private static final int MAX_INTERRUPTED_STARTS = 3;

    private StartRule() {}

    /** The phase of a job's startup. */
    public enum Phase {
        /** The run is about to be launched, or is initializing and has not reported progress. */
        WORKING,
        /** The run is idle, waiting for workers, for a data node, or in the preparation queue. */
        WAITING,
        /** The run has reported progress. */
        COMPLETE
    }

    /**
     * Returns the number of unfinished starts to record in the journal.
     *
     * @param interruptedStarts the number of consecutive starts that were interrupted under earlier schedulers
     * @param shuttingDown whether the node is shutting down gracefully
     */
    public static int unfinishedStartCount(int interruptedStarts, Phase phase, boolean shuttingDown) {
        return switch (phase) {
            case WORKING -> shuttingDown ? interruptedStarts : interruptedStarts + 1;
            case WAITING -> interruptedStarts;
            case COMPLETE -> 0;
        };
    }

    /** Whether the job fails instead of starting again. */
    public static boolean shouldFailJob(int interruptedStarts) {
        return interruptedStarts >= MAX_INTERRUPTED_STARTS;
    }
}
