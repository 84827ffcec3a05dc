package org.steelworks.ops.node.status;

import io.soabase.recordbuilder.core.RecordBuilder;
import org.steelworks.core.device.Exclusion;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.platform.health.StatusMessage;

/**
 * The status of a worker.
 *
 * @param id the worker id, such as {@code node-1/w0}
 * @param node the name of its node
 * @param pid its process id, or 0 if there is no process
 * @param device its device, such as {@code cpu:0} or {@code cuda:1}
 * @param job its current job, or null
 * @param state its lifecycle state
 * @param step the last step that it decided, or 0 before the first
 * @param generation its generation, or 0 for none
 * @param restarts the number of process restarts
 * @param lastFailure why its process last exited, or null if it never has
 * @param changedMs the time of the last state change, in epoch milliseconds
 * @param progressMs the time of the last progress in epoch milliseconds, or 0 before the first
 * @param exclusion why it is excluded from all runs, or null
 * @param busy why it turns a job away until GPU memory is free, or null
 */
@RecordBuilder
public record WorkerView(
        String id,
        String node,
        long pid,
        String device,
        String job,
        State state,
        long step,
        long generation,
        int restarts,
        Reason lastFailure,
        long changedMs,
        long progressMs,
        Exclusion exclusion,
        Reason busy)
        implements StatusMessage, WorkerViewBuilder.With {

    /** Creates the status of a worker that turns no job away. */
    public WorkerView(
            String id,
            String node,
            long pid,
            String device,
            String job,
            State state,
            long step,
            long generation,
            int restarts,
            Reason lastFailure,
            long changedMs,
            long progressMs,
            Exclusion exclusion) {
        this(
                id,
                node,
                pid,
                device,
                job,
                state,
                step,
                generation,
                restarts,
                lastFailure,
                changedMs,
                progressMs,
                exclusion,
                null);
    }

    /** A worker's lifecycle state. */
    public enum State {
        /** The process is starting. */
        STARTING,
        /** Ready, without a run. */
        IDLE,
        /** Copies state before it may join a run. */
        CATCHING_UP,
        /** Member of a run's generation. */
        RUNNING,
        /**
         * Its node is unreachable, or its run has dropped it. In a node's own report, the process has exited and will be
         * restarted.
         */
        LOST,
        /** The process has exited and will be restarted. Nodes report {@link #LOST}, which every release can read. */
        RESTARTING,
        /** The process exited and will not be restarted. */
        STOPPED,
        /** Its node is drained: it serves no run. */
        DRAINED,
        /** Excluded from all runs, while its node is not drained. */
        EXCLUDED,
        /** Without a run, because other programs have the GPU memory that a job needs. */
        BUSY
    }
}
