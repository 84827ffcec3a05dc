package org.steelworks.ops.lab.drill;

/**
 * One fault of a campaign.
 *
 * @param atSeconds when it begins, from the campaign's begin
 * @param machine that it happens to, from 1; 0 where it is none
 * @param lastsSeconds until it is undone; 0 where nothing is to be undone
 * @param workers that the run is to have after it; 0 where that stays
 */
public record Fault(double atSeconds, FaultKind kind, int machine, double lastsSeconds, int workers) {
    /** The same at another machine. */
    Fault at(int other) {
        return new Fault(atSeconds, kind, other, lastsSeconds, workers);
    }
}
