package org.steelworks.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/**
 * Simulates clusters with several jobs, requests and faults. {@code -Dsteel.schedules} sets the number of schedules, and
 * {@code -Dsteel.seed} repeats one with a trace. With both properties, the series starts at that seed.
 */
class ClusterSimulationTest {
    private static final int USUAL_SCHEDULES = 200;
    private static final int SCHEDULES = SimCoverage.schedules(USUAL_SCHEDULES);

    @Test
    void shouldLoseNoRequestAndNoStepAndEndEveryJob() {
        SimCoverage coverage = new SimCoverage();
        for (long seed : SimCoverage.seeds(SCHEDULES)) {
            ClusterSchedule schedule = new ClusterSchedule(seed);
            schedule.world.run();
            assertThat(schedule.world.jobs).hasSizeGreaterThanOrEqualTo(ClusterSchedule.MIN_JOBS);
            assertThat(schedule.world.faults.total()).isGreaterThanOrEqualTo(ClusterSchedule.MIN_FAULTS);
            coverage.add(schedule.world);
            schedule.requests.forEach(coverage::add);
        }
        coverage.assertMoreThan(SCHEDULES / 2, ClusterSchedule.Request.values());
        coverage.assertMoreThan(
                SCHEDULES / 40,
                Situation.PAUSE,
                Situation.STOP,
                Situation.SHUTDOWN,
                Situation.EXCLUSION,
                Situation.MARK);
        coverage.assertMoreThan(
                SCHEDULES / 40, Situation.TWO_KINDS_IN_USE, Situation.WAIT_FOR_A_KIND, Situation.CARD_MOVED);
        coverage.assertMoreThan(SCHEDULES / 40, Situation.TAKEOVER, Situation.WRITE_OF_A_SUPERSEDED_NODE);
        if (SCHEDULES >= USUAL_SCHEDULES) {
            assertRareCoverage(coverage);
        }
    }

    private static void assertRareCoverage(SimCoverage coverage) {
        coverage.assertMoreThan(SCHEDULES / 40, SimFaults.Fault.values());
        coverage.assertMoreThan(
                SCHEDULES / 40, Situation.REPAIR, Situation.ITEM_ON_A_SLOW_LINK, Situation.CARD_REPLACED);
        // Only the long form reaches these often enough.
        coverage.assertMoreThan(
                SCHEDULES / 1000 - 1,
                Situation.MOVE_TO_ANOTHER_KIND,
                Situation.RETURN_FOR_ITS_KIND,
                Situation.EXCLUSION_FOLLOWS_A_CARD);
        coverage.assertMoreThan(
                0, Situation.STALE_READ, Situation.DOUBTFUL_START, Situation.AUDIT_PASSED_AFTER_A_FAULT);
    }

    /** In this schedule, a superseded scheduler wakes and begins a start, which is the first of three interrupted ones. */
    @Test
    void shouldCountTheStartOfASupersededScheduler() {
        SimWorld world = new ClusterSchedule(700_003_673).world;
        world.run();
        assertThat(world.times(Situation.TAKEOVER)).isPositive();
    }

    @Test
    void shouldRepeatAScheduleExactly() {
        for (long seed : SimCoverage.seeds(SimCoverage.share(10))) {
            SimWorld first = new ClusterSchedule(seed).world;
            SimWorld second = new ClusterSchedule(seed).world;
            first.run();
            second.run();
            assertThat(second.describe()).isEqualTo(first.describe());
        }
    }
}
