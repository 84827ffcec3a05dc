package org.steelworks.ops.lab.drill;

/**
 * One fault of a campaign.
 *
 * @param atSeconds its start time, relative to the campaign's start
 * @param machine the target machine, counted from 1, or 0 for none
 * @param durationSeconds the time until it is undone, or 0 if there is nothing to undo
 * @param workers the new worker count, or 0 to leave it unchanged
 */
public record Fault(double atSeconds, FaultKind kind, int machine, double durationSeconds, int workers) {
    /** Returns a copy that targets another machine. */
    Fault onMachine(int other) {
        return new Fault(atSeconds, kind, other, durationSeconds, workers);
    }
}
