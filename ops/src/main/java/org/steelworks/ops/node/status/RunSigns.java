package org.steelworks.ops.node.status;

import org.steelworks.core.reason.Reason;

/**
 * What a run's events have said since its last step. Times are wall-clock milliseconds, 0 for never.
 *
 * @param workingMs when the run last reported that its workers make progress
 * @param repeatingMs when it first reported generations that repeat for one cause
 * @param repeating the newest such report
 */
public record RunSigns(long workingMs, long repeatingMs, Reason repeating) {
    static final RunSigns NONE = new RunSigns(0, 0, Reason.NONE);

    RunSigns happened(RunEvent event) {
        return switch (event.type()) {
            case "working" -> new RunSigns(event.timeMs(), repeatingMs, repeating);
            case "repeating" ->
                new RunSigns(workingMs, repeatingMs == 0 ? event.timeMs() : repeatingMs, event.reason());
            default -> this;
        };
    }
}
