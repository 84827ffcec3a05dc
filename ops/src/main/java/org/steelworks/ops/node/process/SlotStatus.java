package org.steelworks.ops.node.process;

import java.time.Instant;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.reason.Reason;

/**
 * A worker slot as its node sees it now.
 *
 * @param pid of its process, 0 where there is none
 * @param incarnation of that process
 * @param restarts of the slot in this life of its node
 * @param run it serves, or empty
 * @param lastFailure how the last process ended, or empty
 * @param lastProgress when the process last said something, or null
 * @param staleFrames that the process dropped since its start
 * @param nativeArrays that it has open
 * @param generation of the run that it was last told to enter, 0 for none
 * @param step of the run that it was last told is recorded
 */
public record SlotStatus(
        WorkerId worker,
        State state,
        long pid,
        long incarnation,
        int restarts,
        String run,
        Reason lastFailure,
        Instant lastProgress,
        long staleFrames,
        long nativeArrays,
        long generation,
        long step) {
    /** States of a slot. */
    public enum State {
        /** The process runs but has not reported itself up. */
        STARTING,
        /** Up, serving nobody. */
        IDLE,
        /** Up, serving a run. */
        IN_RUN,
        /** The process ended; the next one is about to start. */
        BACKOFF,
        /** Given up until somebody asks for a restart. */
        FAILED,
        /** Up, but its node is drained: it serves no run. */
        DRAINED
    }
}
