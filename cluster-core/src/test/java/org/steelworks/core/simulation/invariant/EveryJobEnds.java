package org.steelworks.core.simulation.invariant;

import static org.steelworks.core.simulation.SimWorld.MS;

import org.steelworks.core.simulation.SimWorld;

/** Every job ends within a bound after the faults have stopped. */
final class EveryJobEnds implements Invariant {
    @Override
    public void onTime(SimWorld world) {
        if (world.jobs.isEmpty()) {
            return;
        }
        long limitNs = world.faultsEndNs
                + 900_000 * MS * (1 + world.durations.faultIntervalScale())
                + world.leafNs * world.job().reference.leaves * world.job().reference.steps;
        require(world.now() <= limitNs, () -> "the faults have stopped, but not every job ends");
    }
}
