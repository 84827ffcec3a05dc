package org.steelworks.ops.node.status;

import org.steelworks.core.reason.Reason;
import org.steelworks.ops.platform.health.StatusMessage;

/**
 * An event of a run, corresponding to a line of its {@code events.jsonl}.
 *
 * @param timeMs the time in epoch milliseconds
 * @param job the job's id
 * @param type the type as spelled in that file, such as {@code generation}, {@code lost} or {@code non_finite}
 * @param generation null if not applicable
 * @param worker null if not applicable
 * @param step null if not applicable
 * @param reason the cause
 * @param recoverySeconds the time from a worker's exit to the next decided step, or null for other events
 */
public record RunEvent(
        long timeMs,
        String job,
        String type,
        Long generation,
        String worker,
        Long step,
        Reason reason,
        Double recoverySeconds)
        implements StatusMessage {
    /** See {@link Reason#withoutFreeText}. */
    public RunEvent withoutFreeText() {
        return new RunEvent(timeMs, job, type, generation, worker, step, reason.withoutFreeText(), recoverySeconds);
    }
}
