package org.steelworks.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/**
 * Simulates clusters with several jobs, requests and faults. {@code -Dsteel.schedules} sets the number of schedules, and
 * {@code -Dsteel.seed} repeats one with a trace. With both properties, the series starts at that seed.
 */
class ClusterSimulationTest {
    private static final int SCHEDULES = Integer.getInteger("steel.schedules", 200);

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
        coverage.assertMoreThan(SCHEDULES / 40, SimFaults.Fault.values());
        coverage.assertMoreThan(SCHEDULES / 2, ClusterSchedule.Request.values());
        coverage.assertMoreThan(
                SCHEDULES / 40, Situation.PAUSE, Situation.STOP, Situation.SHUTDOWN, Situation.EXCLUSION);
        coverage.assertMoreThan(SCHEDULES / 40, Situation.MARK, Situation.REPAIR, Situation.ITEM_ON_A_SLOW_LINK);
        coverage.assertMoreThan(SCHEDULES / 40, Situation.TWO_KINDS_IN_USE, Situation.WAIT_FOR_A_KIND);
        // Only the long form reaches these often enough.
        coverage.assertMoreThan(SCHEDULES / 1000 - 1, Situation.MOVE_TO_ANOTHER_KIND, Situation.RETURN_FOR_ITS_KIND);
        coverage.assertMoreThan(0, Situation.STALE_READ, Situation.DOUBTFUL_START);
    }

    /**
     * In this schedule, the first job forms three generations on a full disk, and then its coordinator restarts. A wrong
     * device took part in step 1, in the second generation. Another job finds that device much later.
     */
    @Test
    void shouldRepairAStepOfAGenerationThatNeverReachedTheDisk() {
        SimWorld world = new ClusterSchedule(17_851_610).world;
        world.run();

        assertThat(world.times(Situation.EXCLUSION)).isPositive();
        assertThat(world.jobs).noneMatch(job -> job.devices.isSpoiled());
    }

    /**
     * In this schedule, the second job's steps wait for a full disk. The job fails as soon as they are written, because a
     * replayed step differs. Another job then finds its only device faulty, and its owner asks for a repair.
     */
    @Test
    void shouldMarkStepsThatReachTheLedgerAsTheRunFails() {
        SimWorld world = new ClusterSchedule(17_858_393).world;
        world.run();

        SimJob failed = world.job("pretrain-0002");
        assertThat(failed.rollbacks).isOne();
        assertThat(failed.devices.isSpoiled()).isFalse();
    }

    /**
     * In this schedule, a slot is drained while its worker restarts. The drain ends before the first job's release arrives,
     * so the slot never leaves the cluster's list. {@code NoWorkerIdles} fails if the job does not claim it again.
     */
    @Test
    void shouldClaimASlotAgainWhoseDrainEndedBeforeItsRelease() {
        SimWorld world = new ClusterSchedule(17_858_531).world;
        world.run();

        assertThat(world.job().events.hasCompleted()).isTrue();
    }

    @Test
    void shouldRepeatAScheduleExactly() {
        for (long seed : SimCoverage.seeds(10)) {
            SimWorld first = new ClusterSchedule(seed).world;
            SimWorld second = new ClusterSchedule(seed).world;
            first.run();
            second.run();
            assertThat(second.describe()).isEqualTo(first.describe());
        }
    }
}
