package org.steelworks.core.job;

/**
 * Prevents a crash loop if starting a job crashes the control node. A crashing node cannot write anything, so each
 * start is counted in the journal beforehand. The increment is undone while the run is only waiting, and on an orderly
 * shutdown.
 */
final class StartRule {
    private static final int MAX_INTERRUPTED = 3;

    private StartRule() {}

    /** How far a job's start is. */
    enum Phase {
        /** The run is about to be launched, or works towards its first progress. */
        WORKING,
        /** The run only waits for workers, for a node with its data, or for its turn to be prepared. */
        WAITING,
        /** The run has reported progress. */
        COMPLETE
    }

    /**
     * The count that the journal must hold now.
     *
     * @param interrupted starts in a row that were interrupted under earlier schedulers
     * @param shuttingDown whether the node is in an orderly shutdown
     */
    static int unfinished(int interrupted, Phase phase, boolean shuttingDown) {
        return switch (phase) {
            case WORKING -> shuttingDown ? interrupted : interrupted + 1;
            case WAITING -> interrupted;
            case COMPLETE -> 0;
        };
    }

    /** Whether the job fails instead of starting again. */
    static boolean givesUp(int interrupted) {
        return interrupted >= MAX_INTERRUPTED;
    }
}
