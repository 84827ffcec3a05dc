package org.steelworks.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.simulation.SimCoverage.assertCoverage;
import static org.steelworks.core.simulation.SimCoverage.seeds;
import static org.steelworks.core.simulation.SimWorld.MS;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.testkit.Faults;

/**
 * Tests the worker and coordinator sides of the step protocol in seeded simulations with message delay,
 * loss and duplication, kills, hangs, partitions, rejoins and data changes.
 *
 * <p>A failure reports its seed, and {@code -Dsteel.seed=N} runs only that schedule, with a trace.
 * {@code -Dsteel.schedules=M} sets the number of schedules. With both properties, every series starts at seed N.
 */
class StepProtocolSimulationTest {
    private static final int USUAL_SCHEDULES = 400;
    private static final int SCHEDULES = SimCoverage.schedules(USUAL_SCHEDULES);
    /** The number of schedules whose operations take up to 30 minutes of virtual time. */
    private static final int SLOW_SCHEDULES = Math.max(SimCoverage.share(3), SCHEDULES / 400);

    /** The length of the series without random faults. */
    private static final int FAULT_FREE_SCHEDULES = SimCoverage.share(100);

    /** Models a prompt whose completions are very long. */
    @Test
    void shouldNotReportAWorkerAsSlowForOccasionalLongLeaves() {
        int multiWorkerSchedules = 0;
        for (long seed : seeds(FAULT_FREE_SCHEDULES)) {
            SimWorld world = SimSchedules.faultFree(seed);
            world.run();
            multiWorkerSchedules += world.slots.size() > 1 ? 1 : 0;
            assertThat(world.times(Situation.OVERDUE_STEP))
                    .as("overdue reports with -Dsteel.seed=%s", seed)
                    .isZero();
            assertThat(world.job().events.reportedSlow)
                    .as("workers reported as slow with -Dsteel.seed=%s", seed)
                    .isEmpty();
        }
        assertCoverage("schedules with several workers", multiWorkerSchedules, FAULT_FREE_SCHEDULES / 2);
    }

    @Test
    void shouldFormOneGenerationWithoutFaultsHoweverLongOperationsTake() {
        int timedCheckpoints = 0;
        long longestNs = 0;
        long[] seeds = seeds(66 * SLOW_SCHEDULES + 30);
        // The last seeds add slow schedules until one is long enough.
        for (int i = 0;
                i < seeds.length
                        && (i < 66 * SLOW_SCHEDULES
                                || Duration.ofNanos(longestNs).toMinutes() <= 120);
                i++) {
            long seed = seeds[i];
            SimWorld world = SimSchedules.withFixedWorkers(seed, seed % 66 == 0 || i >= 66 * SLOW_SCHEDULES);
            world.run();
            assertThat(world.job().generations)
                    .as("generations with -Dsteel.seed=%s", seed)
                    .isOne();
            timedCheckpoints += world.job().timedCheckpoints.size();
            longestNs = Math.max(longestNs, world.now());
        }
        assertCoverage("timed checkpoints", timedCheckpoints, SimCoverage.share(30));
        assertCoverage("minutes of the longest run", Duration.ofNanos(longestNs).toMinutes(), 120);
    }

    @Test
    void shouldNotLoadValidateOrSaveAgainInANewGeneration() {
        int generations = 0;
        for (long seed : seeds(SLOW_SCHEDULES)) {
            SimWorld world = SimSchedules.withNewGenerations(seed);
            world.run();
            generations += world.job().generations;
        }
        assertCoverage("generations", generations, 2L * SLOW_SCHEDULES);
    }

    @Test
    @Faults(18)
    void shouldDetectAHungWorkerWithinSixSecondsWhenStepsAreShort() {
        int detectedHangs = 0;
        for (long seed : seeds(FAULT_FREE_SCHEDULES)) {
            SimWorld world = SimSchedules.withFixedWorkers(seed, false);
            long[] hangStartNs = {-1};
            hangAfterSecondStep(world, seed % 2 == 0 && world.slots.size() > 1, hangStartNs);
            world.run();
            if (hangStartNs[0] >= 0) {
                assertThat(Duration.ofNanos(world.job().events.firstExpelledNs - hangStartNs[0]))
                        .as("-Dsteel.seed=%s", seed)
                        .isBetween(Duration.ofSeconds(3), Duration.ofSeconds(6));
                detectedHangs++;
            }
        }
        assertCoverage("detected hangs", detectedHangs, FAULT_FREE_SCHEDULES * 3L / 4);
    }

    private static void hangAfterSecondStep(SimWorld world, boolean wholeProcess, long[] hangStartNs) {
        world.schedule(10_000_000, () -> {
            if (world.job().ledger.size() < 2) {
                hangAfterSecondStep(world, wholeProcess, hangStartNs);
                return;
            }
            hangStartNs[0] = world.now();
            if (wholeProcess) {
                world.slots.get(0).pause(Duration.ofHours(1).toNanos());
            } else {
                world.slots.get(0).worker().hangDevice(false);
            }
        });
    }

    /** Space returns only after the last step, so a run that waits for the disk never ends. */
    @ParameterizedTest
    @ValueSource(strings = {"nothing", "worker", "coordinator"})
    void shouldTrainToTheLastStepOnAFullDisk(String lost) {
        int schedules = 0;
        for (long seed : seeds(SimCoverage.share(60))) {
            SimWorld world = SimSchedules.withFixedWorkers(seed, false);
            if (lost.equals("worker") && world.job().replicas < 2) {
                continue;
            }
            SimJob job = world.job();
            world.job().anyWorkerHasAllDecisions = true;
            world.when(() -> !world.job().ledger.isEmpty(), () -> world.diskFull = true);
            if (lost.equals("worker")) {
                world.when(() -> job.lastAcceptedStep >= 4, world.slots.get(0)::kill);
            } else if (lost.equals("coordinator")) {
                world.when(() -> job.lastAcceptedStep >= 4, () -> job.launch.moveFeed());
                world.when(() -> job.lastAcceptedStep >= 7, world.control::kill);
            }
            world.when(() -> job.lastAcceptedStep == world.job().reference.steps, () -> {
                assertThat(!lost.equals("nothing") || world.job().generations == 1)
                        .as("no retry interrupted training")
                        .isTrue();
                world.diskFull = false;
            });
            world.run();
            schedules++;
        }
        assertCoverage("schedules with a full disk", schedules, SimCoverage.share(60) / 4);
    }

    @Test
    @Faults(57)
    void shouldExcludeOnlyTheWorkerThatComputesNanAmidAllOtherFaults() {
        int exclusions = 0;
        for (long seed : seeds(SCHEDULES / 5)) {
            SimWorld world = SimSchedules.withFaults(seed);
            // A wrong gradient would go unnoticed in a step that is skipped anyway.
            if (world.slots.size() > 1 && world.job().reference.nonFiniteStep == 0) {
                world.job().devices.nanSlot = (int) (seed % world.slots.size());
                world.run();
                exclusions += world.times(Situation.EXCLUSION) > 0 ? 1 : 0;
            }
        }
        assertCoverage("excluded workers", exclusions, SCHEDULES / 20);
    }

    @Test
    @Faults(58)
    void shouldDetectABitFlipAndRollBack() {
        AtomicInteger flips = new AtomicInteger();
        int rollbacks = 0;
        for (long seed : seeds(SCHEDULES / 3)) {
            SimWorld world = SimSchedules.faultFree(seed);
            if (world.job().reference.nonFiniteStep > 0) {
                // A step that is always non-finite is retried on each worker, and a bit flip would make their results
                // disagree.
                continue;
            }
            int before = flips.get();
            world.schedule(
                    world.random.nextInt(5000) * MS, () -> world.when(() -> flipBit(world), flips::incrementAndGet));
            world.run();
            int flipped = flips.get() - before;
            assertThat(world.job().rollbacks)
                    .as("-Dsteel.seed=%s", seed)
                    .isBetween(world.job().lostFlippedCopy ? 0 : flipped, flipped);
            rollbacks += world.job().rollbacks;
        }
        assertCoverage("detected bit flips", rollbacks, SCHEDULES / 12);
    }

    private static boolean flipBit(SimWorld world) {
        SimWorker worker =
                world.slots.get(world.random.nextInt(world.slots.size())).worker();
        world.job().corrupted = worker != null && worker.flipWeightBit();
        return world.job().corrupted;
    }

    @Test
    @Faults({1, 2, 3, 4, 5, 6, 7, 10, 11, 12, 13, 18, 19, 20, 25, 26, 28, 35, 37, 38, 39, 56, 57, 68, 70, 71})
    void shouldMatchAnUninterruptedRunBitForBitInEverySchedule() {
        SimCoverage coverage = new SimCoverage();
        long bf16Sums = 0;
        for (long seed : seeds(SCHEDULES)) {
            SimWorld world = SimSchedules.withFaults(seed);
            world.run();
            coverage.add(world);
            bf16Sums += world.job().reference.bf16 ? world.times(Situation.SUM_WITHIN_A_MACHINE) : 0;
        }
        coverage.assertMoreThan(SCHEDULES / 20, SimFaults.Fault.values());
        coverage.assertMoreThan(SCHEDULES, Situation.STEP_DURING_AN_UPDATE, Situation.READ_OF_SHARED_WEIGHTS);
        coverage.assertMoreThan(SCHEDULES / 2, Situation.STATE_COPIED_DURING_TRAINING);
        coverage.assertMoreThan(
                0,
                Situation.CHECKPOINT_FALLBACK,
                Situation.COPY_FREED_AFTER_A_MOVE,
                Situation.FRAME_OF_ANOTHER_GENERATION,
                Situation.SUM_DURING_THE_BACKWARD_PASS,
                Situation.STOP,
                Situation.SHUTDOWN,
                Situation.TAKEOVER,
                Situation.NEW_HARDWARE);
        if (SCHEDULES >= USUAL_SCHEDULES) {
            assertCoverage("bf16 sums within a machine", bf16Sums, 0);
            assertRareCoverage(coverage);
        }
    }

    private static void assertRareCoverage(SimCoverage coverage) {
        coverage.assertMoreThan(SCHEDULES / 2, Situation.COPY_FREED_AFTER_A_MOVE);
        coverage.assertMoreThan(SCHEDULES / 50, Situation.STEP_BEFORE_A_REPLICA_UPDATE);
        coverage.assertMoreThan(SCHEDULES / 100, Situation.SHARING_REFUSED);
        coverage.assertMoreThan(SCHEDULES / 500, Situation.PARTIAL_LOAD);
        coverage.assertMoreThan(0, Situation.LATE_VALIDATION, Situation.FAILURE_AT_A_NON_FINITE_STEP);
    }
}
