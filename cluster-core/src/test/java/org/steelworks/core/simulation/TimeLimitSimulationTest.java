package org.steelworks.core.simulation;

import org.junit.jupiter.api.Test;

/** Adds time limits to the schedules of {@link ClusterSimulationTest}. It takes the same properties. */
class TimeLimitSimulationTest {
    private static final int SCHEDULES = SimCoverage.schedules(8);

    @Test
    void shouldStopAndResumeJobsAmidFaultsAndRequests() {
        SimCoverage coverage = new SimCoverage();
        for (long seed : SimCoverage.seeds(SCHEDULES)) {
            SimWorld world = new ClusterSchedule(seed).withTimeLimits().world;
            world.run();
            coverage.add(world);
        }
        coverage.assertMoreThan(SCHEDULES, Situation.TIME_RAN_OUT);
        coverage.assertMoreThan(SCHEDULES / 40, Situation.TAKEOVER);
    }
}
