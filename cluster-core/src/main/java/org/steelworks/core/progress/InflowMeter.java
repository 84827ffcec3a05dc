package org.steelworks.core.progress;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Measures how fast gradients and weights arrive from each other machine. Only the time from an item's first byte to
 * its last counts, so a sender that computes slowly does not lower the rate. Not thread-safe.
 */
public final class InflowMeter {
    /**
     * What arrived from one machine.
     *
     * @param machine the sender's index among the generation's machines
     * @param ns the time during which at least one of the items was arriving
     */
    public record Inflow(int machine, long bytes, long ns) {}

    private final Map<Object, Long> startsNs = new HashMap<>();
    private final Map<Integer, Long> lastEndsNs = new HashMap<>();
    private final Map<Integer, Inflow> inflows = new TreeMap<>();

    /** A second attempt for the same item replaces the first. */
    public void onStarted(Object item, long nowNs) {
        startsNs.put(item, nowNs);
    }

    /** Ignores an item that was not started. */
    public void onArrived(Object item, int machine, long bytes, long nowNs) {
        Long startNs = startsNs.remove(item);
        if (startNs != null) {
            long ns = nowNs - Math.max(startNs, lastEndsNs.getOrDefault(machine, startNs));
            lastEndsNs.put(machine, nowNs);
            inflows.merge(
                    machine,
                    new Inflow(machine, bytes, ns),
                    (a, b) -> new Inflow(machine, a.bytes + b.bytes, a.ns + b.ns));
        }
    }

    /** Returns what has arrived since the last call. */
    public List<Inflow> take() {
        List<Inflow> taken = List.copyOf(inflows.values());
        inflows.clear();
        return taken;
    }
}
