package org.steelworks.core.simulation;

/** Until when faults have affected the control node, a slot or a run. They excuse delays of only that part. */
public final class Disturbance {
    private final SimWorld world;
    private long untilNs;

    Disturbance(SimWorld world) {
        this.world = world;
    }

    /** Notes a fault that begins now. */
    void extend(long durationNs) {
        untilNs = Math.max(untilNs, world.now() + durationNs);
    }

    public long untilNs() {
        return untilNs;
    }
}
