package org.steelworks.core.job;

/**
 * Keeps a job whose start crashes the control node from doing so after every restart. A crashing node cannot write anything, so each
 * start is counted in the journal before it begins. The count is taken back while the start is harmless.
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
