package org.steelworks.ops.node.process;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import org.steelworks.core.device.Exclusion;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.spec.TrainSpec;

/**
 * The current status of a worker slot.
 *
 * @param pid the process id, or 0 if there is no process
 * @param incarnation the incarnation of that process
 * @param restarts the number of restarts since the node started
 * @param run the current run, or empty
 * @param lastFailure why the last process exited, or empty
 * @param lastProgress the time of the process's last message, or null
 * @param staleFrames the number of stale frames that the process has dropped
 * @param nativeArrays the number of live tensors in the process
 * @param generation the last generation that the process was asked to enter, or 0 for none
 * @param step the last step that the coordinator reported as recorded
 * @param device the device of the current run, or the CPU if there is no run
 * @param exclusion why the worker is excluded, or null
 * @param busy why the worker turns a job away until GPU memory is free, or null
 */
@RecordBuilder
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
        long step,
        TrainSpec.Device device,
        Exclusion exclusion,
        Reason busy)
        implements SlotStatusBuilder.With {
    /** Returns the status of a slot that cannot work, whatever its process does. */
    SlotStatus failed(Reason cause) {
        return with().state(State.FAILED).lastFailure(cause).build();
    }

    public enum State {
        /** The process runs but has not reported itself up. */
        STARTING,
        /** Up, but not in a run. */
        IDLE,
        /** Up, serving a run. */
        IN_RUN,
        /** The process ended; the next one is about to start. */
        BACKOFF,
        /** Given up after repeated startup failures, and retried occasionally. Or the GPU driver hangs. */
        FAILED,
        /** Up, but its node is drained: it serves no run. */
        DRAINED,
        /** Up, but excluded from all runs. */
        EXCLUDED,
        /** Up and not in a run, but other programs have the GPU memory that a job needs. */
        BUSY
    }
}
