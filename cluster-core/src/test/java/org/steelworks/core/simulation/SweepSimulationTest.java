package org.steelworks.core.simulation;

import org.junit.jupiter.api.Test;

/** Adds a sweep with halving to the schedules of {@link ClusterSimulationTest}. It takes the same properties. */
class SweepSimulationTest {
    private static final int SCHEDULES = SimCoverage.schedules(12);

    @Test
    void shouldKeepTheSamePointsAmidFaultsAndRequests() {
        SimCoverage coverage = new SimCoverage();
        for (long seed : SimCoverage.seeds(SCHEDULES)) {
            SimWorld world = new ClusterSchedule(seed).withSweep().world;
            world.run();
            coverage.add(world);
        }
        coverage.assertMoreThan(SCHEDULES, Situation.POINT_DROPPED);
        coverage.assertMoreThan(SCHEDULES / 40, Situation.TAKEOVER);
    }
}
