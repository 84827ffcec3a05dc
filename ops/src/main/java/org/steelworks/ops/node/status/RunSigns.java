package org.steelworks.ops.node.status;

import org.steelworks.core.reason.Reason;

/**
 * Summarises a run's {@code working} and {@code repeating} events since its last step. Times are wall-clock
 * milliseconds, or 0 for never.
 *
 * @param workingMs when the run last reported that its workers are making progress
 * @param repeatingMs when the run first reported repeated generations with the same cause
 * @param repeating the reason in the latest such report
 */
public record RunSigns(long workingMs, long repeatingMs, Reason repeating) {
    static final RunSigns NONE = new RunSigns(0, 0, Reason.NONE);

    RunSigns withEvent(RunEvent event) {
        return switch (event.type()) {
            case "working" -> new RunSigns(event.timeMs(), repeatingMs, repeating);
            case "repeating" ->
                new RunSigns(workingMs, repeatingMs == 0 ? event.timeMs() : repeatingMs, event.reason());
            default -> this;
        };
    }
}
