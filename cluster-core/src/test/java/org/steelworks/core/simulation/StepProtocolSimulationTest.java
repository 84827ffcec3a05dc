package org.steelworks.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.testkit.Faults;

/**
 * Tests the worker and coordinator sides of the step protocol in thousands of seeded simulations with message delay,
 * loss and duplication, kills, hangs, partitions, rejoins and data changes.
 *
 * <p>A failure reports its seed, and {@code -Dsteel.seed=N} runs only that schedule, with a trace.
 * {@code -Dsteel.schedules=M} sets the number of schedules. With both properties, every series starts at seed N.
 */
class StepProtocolSimulationTest {
    private static final int SCHEDULES = Integer.getInteger("steel.schedules", 1_000);
    /** The number of schedules whose operations take up to 30 minutes of virtual time. */
    private static final int SLOW_SCHEDULES = Math.max(10, SCHEDULES / 400);

    private static final long FIRST_SEED = Long.getLong("steel.seed", 0);

    /** Models a prompt whose completions are very long. */
    @Test
    void shouldNotReportAWorkerAsSlowForOccasionalLongLeaves() {
        int multiWorkerSchedules = 0;
        for (long seed : seeds(200)) {
            SimWorld world = SimWorld.faultFree(seed);
            world.run();
            multiWorkerSchedules += world.slots > 1 ? 1 : 0;
            assertThat(world.overdueReports)
                    .as("overdue reports with -Dsteel.seed=%s", seed)
                    .isZero();
            assertThat(world.reportedSlow)
                    .as("workers reported as slow with -Dsteel.seed=%s", seed)
                    .isEmpty();
        }
        assertCoverage("schedules with several workers", multiWorkerSchedules, 100);
    }

    @Test
    void shouldFormOneGenerationWithoutFaultsHoweverLongOperationsTake() {
        int timedCheckpoints = 0;
        long longestNs = 0;
        for (long seed : seeds(33 * SLOW_SCHEDULES)) {
            SimWorld world = SimWorld.withFixedWorkers(seed, seed % 33 == 0);
            world.run();
            assertThat(world.generations)
                    .as("generations with -Dsteel.seed=%s", seed)
                    .isOne();
            timedCheckpoints += world.timedCheckpoints.size();
            longestNs = Math.max(longestNs, world.now());
        }
        assertCoverage("timed checkpoints", timedCheckpoints, 100);
        assertCoverage("minutes of the longest run", Duration.ofNanos(longestNs).toMinutes(), 120);
    }

    @Test
    void shouldNotLoadValidateOrSaveAgainInANewGeneration() {
        int generations = 0;
        for (long seed : seeds(SLOW_SCHEDULES)) {
            SimWorld world = SimWorld.withNewGenerations(seed);
            world.run();
            generations += world.generations;
        }
        assertCoverage("generations", generations, 2L * SLOW_SCHEDULES);
    }

    @Test
    @Faults(18)
    void shouldDetectAHungWorkerWithinSixSecondsWhenStepsAreShort() {
        int detectedHangs = 0;
        for (long seed : seeds(200)) {
            SimWorld world = SimWorld.withFixedWorkers(seed, false);
            long[] hangStartNs = {-1};
            hangAfterSecondStep(world, seed % 2 == 0 && world.slots > 1, hangStartNs);
            world.run();
            if (hangStartNs[0] >= 0) {
                assertThat(Duration.ofNanos(world.coordinator.firstExpelledNs - hangStartNs[0]))
                        .as("-Dsteel.seed=%s", seed)
                        .isBetween(Duration.ofSeconds(3), Duration.ofSeconds(6));
                detectedHangs++;
            }
        }
        assertCoverage("detected hangs", detectedHangs, 150);
    }

    private static void hangAfterSecondStep(SimWorld world, boolean wholeProcess, long[] hangStartNs) {
        world.schedule(10_000_000, () -> {
            if (world.ledger.size() < 2) {
                hangAfterSecondStep(world, wholeProcess, hangStartNs);
                return;
            }
            hangStartNs[0] = world.now();
            if (wholeProcess) {
                world.workers.get(0).pause(Duration.ofHours(1).toNanos());
            } else {
                world.workers.get(0).hangDevice(false);
            }
        });
    }

    /** Space returns only after the last step, so a run that waits for the disk never ends. */
    @ParameterizedTest
    @ValueSource(strings = {"nothing", "worker", "coordinator"})
    void shouldTrainToTheLastStepOnAFullDisk(String lost) {
        int schedules = 0;
        for (long seed : seeds(60)) {
            SimWorld world = SimWorld.withFixedWorkers(seed, false);
            if (lost.equals("worker") && world.replicas < 2) {
                continue;
            }
            SimCoordinator coordinator = world.coordinator;
            world.anyWorkerHasAllDecisions = true;
            world.when(() -> !world.ledger.isEmpty(), () -> world.diskFull = true);
            if (lost.equals("worker")) {
                world.when(() -> coordinator.lastAcceptedStep() >= 4, world.workers.get(0)::kill);
            } else if (lost.equals("coordinator")) {
                world.when(() -> coordinator.lastAcceptedStep() >= 4, coordinator::feedMoved);
                world.when(() -> coordinator.lastAcceptedStep() >= 7, coordinator::kill);
            }
            world.when(() -> coordinator.lastAcceptedStep() == world.reference.steps, () -> {
                world.check(!lost.equals("nothing") || world.generations == 1, "a retry interrupted training");
                world.freeSpace();
            });
            world.run();
            schedules++;
        }
        assertCoverage("schedules with a full disk", schedules, 15);
    }

    static long[] seeds(int count) {
        return LongStream.range(FIRST_SEED, FIRST_SEED + (SimWorld.REPLAY ? 1 : count))
                .toArray();
    }

    /** Checks that a series reached a situation often enough. A single replayed schedule need not reach it. */
    static void assertCoverage(String situation, long count, long moreThan) {
        if (!SimWorld.REPLAY) {
            assertThat(count)
                    .as("%s with -Dsteel.seed=%s -Dsteel.schedules=%s", situation, FIRST_SEED, SCHEDULES)
                    .isGreaterThan(moreThan);
        }
    }

    @Test
    @Faults(57)
    void shouldExcludeOnlyTheWorkerThatComputesNanAmidAllOtherFaults() {
        int exclusions = 0;
        for (long seed : seeds(SCHEDULES / 5)) {
            SimWorld world = new SimWorld(seed);
            // A wrong gradient would go unnoticed in a step that is skipped anyway.
            if (world.slots > 1 && world.reference.nonFiniteStep == 0) {
                world.nanSlot = (int) (seed % world.slots);
                world.run();
                exclusions += world.nanSlotExcluded ? 1 : 0;
            }
        }
        assertCoverage("excluded workers", exclusions, SCHEDULES / 20);
    }

    @Test
    @Faults(58)
    void shouldDetectABitFlipAndRollBack() {
        int flips = 0;
        for (long seed : seeds(400)) {
            SimWorld world = SimWorld.withBitFlip(seed);
            if (world.reference.nonFiniteStep > 0) {
                // A step that is always non-finite is retried on each worker, and a bit flip would make their results
                // disagree.
                continue;
            }
            world.run();
            assertThat(world.rollbacks).as("-Dsteel.seed=%s", seed).isEqualTo(world.bitFlips);
            flips += world.bitFlips;
        }
        assertCoverage("bit flips", flips, 100);
    }

    @Test
    @Faults({1, 2, 3, 4, 5, 6, 7, 10, 11, 12, 13, 18, 19, 20, 25, 26, 28, 35, 37, 38, 39, 56, 57, 68, 70, 71})
    void shouldMatchAnUninterruptedRunBitForBitInEverySchedule() {
        long events = 0;
        long checkpointFallbacks = 0;
        long staleFramesDropped = 0;
        long staleReads = 0;
        long intraMachineReductions = 0;
        long bf16Reductions = 0;
        long overlappedReductions = 0;
        long overlappedUpdates = 0;
        long sharedWeightReads = 0;
        long sharingRefusals = 0;
        long deferredReplicaUpdates = 0;
        long backgroundCopies = 0;
        long movedBuckets = 0;
        long partialLoads = 0;
        long stops = 0;
        long resumedValidations = 0;
        long suspends = 0;
        long nonFiniteRuns = 0;
        int faultFreeSchedules = 0;
        Map<String, Integer> faults = new TreeMap<>();
        for (long seed : seeds(SCHEDULES)) {
            SimWorld world = new SimWorld(seed);
            world.run();
            resumedValidations += world.resumedValidations;
            events += world.events;
            checkpointFallbacks += world.checkpointFallbacks;
            staleFramesDropped += world.staleFramesDropped;
            staleReads += world.staleReads;
            intraMachineReductions += world.intraMachineReductions;
            bf16Reductions += world.reference.bf16 && !world.faultCounts.isEmpty() ? world.intraMachineReductions : 0;
            overlappedReductions += world.overlappedReductions;
            overlappedUpdates += world.faultCounts.isEmpty() ? 0 : world.overlappedUpdates;
            sharedWeightReads += world.faultCounts.isEmpty() ? 0 : world.sharedWeightReads;
            sharingRefusals += world.sharingRefusals;
            deferredReplicaUpdates += world.deferredReplicaUpdates;
            backgroundCopies += world.backgroundCopies;
            movedBuckets += world.copies.migratedCopyCount;
            partialLoads += world.partialLoads;
            stops += world.stops;
            suspends += world.suspends;
            nonFiniteRuns += world.endedOnNonFiniteStep ? 1 : 0;
            faultFreeSchedules += world.faultCounts.isEmpty() ? 1 : 0;
            world.faultCounts.forEach((fault, count) -> faults.merge(fault, count, Integer::sum));
        }
        if (!SimWorld.REPLAY) {
            assertThat(events).as("events simulated").isGreaterThan(SCHEDULES * 100L);
            assertThat(checkpointFallbacks)
                    .as("schedules that lost every holder of a bucket")
                    .isPositive();
            assertThat(staleFramesDropped).as("frames of other generations").isPositive();
            assertThat(staleReads).as("stale shared-memory reads").isPositive();
            assertThat(bf16Reductions)
                    .as("intra-machine bf16 reductions under faults")
                    .isPositive();
            assertThat(overlappedReductions)
                    .as("reductions overlapped with the backward pass")
                    .isPositive();
            assertThat(overlappedUpdates)
                    .as("steps begun during an update, under faults")
                    .isGreaterThan(SCHEDULES);
            assertThat(sharedWeightReads)
                    .as("reads of shared weights, under faults")
                    .isGreaterThan(SCHEDULES);
            assertThat(sharingRefusals)
                    .as("shared weights that a peer could not map")
                    .isGreaterThan(SCHEDULES / 100);
            assertThat(deferredReplicaUpdates)
                    .as("steps begun before a replica's update")
                    .isGreaterThan(SCHEDULES / 50);
            assertThat(intraMachineReductions).as("intra-machine reductions").isPositive();
            assertThat(backgroundCopies)
                    .as("bucket states copied during training")
                    .isGreaterThan(SCHEDULES / 2);
            assertThat(movedBuckets)
                    .as("copies freed after their bucket had moved")
                    .isGreaterThan(SCHEDULES / 2);
            assertThat(partialLoads).as("partial checkpoint loads").isGreaterThan(SCHEDULES / 500);
            assertThat(resumedValidations)
                    .as("interrupted validations completed later")
                    .isPositive();
            assertThat(stops).as("resumes after a stop with a checkpoint").isPositive();
            assertThat(suspends)
                    .as("resumes after a shutdown of the coordinator's node")
                    .isPositive();
            assertThat(nonFiniteRuns)
                    .as("runs ended by a step that is never finite")
                    .isPositive();
            assertThat(faultFreeSchedules).as("schedules without a fault").isLessThan(SCHEDULES / 10);
            assertThat(faults)
                    .containsOnlyKeys(
                            "kill",
                            "two killed",
                            "all killed",
                            "hang",
                            "device hangs",
                            "host killed",
                            "host cut off",
                            "host cut off one way",
                            "partition",
                            "one-way cut",
                            "every host alone",
                            "link on and off",
                            "coordinator killed",
                            "coordinator held up",
                            "coordinator lost with its disk",
                            "not finite once",
                            "stop",
                            "suspend",
                            "data changed",
                            "database away",
                            "disk full",
                            "machines replaced",
                            "feed moved");
            assertThat(faults.values()).allMatch(count -> count > SCHEDULES / 20);
        }
    }
}
