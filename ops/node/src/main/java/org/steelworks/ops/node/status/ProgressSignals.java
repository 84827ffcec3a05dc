package org.steelworks.ops.node.status;

import org.steelworks.core.reason.Reason;

/**
 * Summarises a run's {@code working} and {@code repeatingReason} events since its last step. Times are wall-clock
 * milliseconds, or 0 for never.
 *
 * @param lastWorkingAtMs when the run last reported that its workers are making progress
 * @param repeatingSinceMs when the run first reported repeated generations with the same cause
 * @param repeatingReason the reason in the latest such report
 */
public record ProgressSignals(long lastWorkingAtMs, long repeatingSinceMs, Reason repeatingReason) {
    static final ProgressSignals NONE = new ProgressSignals(0, 0, Reason.NONE);

    ProgressSignals withEvent(RunEvent event) {
        return switch (event.type()) {
            case "working" -> new ProgressSignals(event.timeMs(), repeatingSinceMs, repeatingReason);
            case "repeating" ->
                new ProgressSignals(
                        lastWorkingAtMs, repeatingSinceMs == 0 ? event.timeMs() : repeatingSinceMs, event.reason());
            default -> this;
        };
    }
}
