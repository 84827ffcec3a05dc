package org.steelworks.core.simulation;

import org.junit.jupiter.api.Test;

/** Simulates journals and disks that go back in time. It takes the properties of {@link ClusterSimulationTest}. */
class HistorySimulationTest {
    private static final int SCHEDULES = SimCoverage.schedules(100);

    @Test
    void shouldLoseNoFactWhileACopyOfItLives() {
        SimCoverage coverage = new SimCoverage();
        for (long seed : SimCoverage.seeds(SCHEDULES)) {
            SimWorld world = new HistorySchedule(seed).world;
            world.run();
            coverage.add(world);
        }
        coverage.assertMoreThan(
                SCHEDULES / 10,
                Situation.JOURNAL_WENT_BACK,
                Situation.DISK_WENT_BACK,
                Situation.JOURNAL_LOST_WITH_ONE_WITNESS,
                Situation.JOB_RECOVERED,
                Situation.REVOCATION_RESTORED,
                Situation.KILL_DURING_A_RECOVERY,
                Situation.AUDIT_AFTER_A_RECOVERY);
        coverage.assertMoreThan(
                SCHEDULES / 40,
                Situation.JOURNAL_LOST_IN_A_DISPUTE,
                Situation.VERDICT_AFTER_A_RECOVERY,
                Situation.FINDING_RECOVERED);
        coverage.assertMoreThan(SCHEDULES / 100, Situation.RESULT_ELSEWHERE);
    }
}
