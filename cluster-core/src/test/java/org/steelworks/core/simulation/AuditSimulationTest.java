package org.steelworks.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.simulation.StepProtocolSimulationTest.assertCoverage;
import static org.steelworks.core.simulation.StepProtocolSimulationTest.seeds;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.simulation.SimDeviceFaults.Fault;
import org.steelworks.core.spec.ClusterSpec;

/**
 * Simulates devices that compute wrong finite results. In every schedule, {@link SimWorld} also checks that no healthy
 * device is excluded, and that the ledger and the weights are right unless the run admits a doubt.
 */
class AuditSimulationTest {
    private static final int SCHEDULES = Integer.getInteger("steel.schedules", 150);

    @Test
    void shouldExcludeAWrongDeviceAtTheNextAudit() {
        forSchedules(3, seed -> SimWorld.withFixedWorkers(seed, false), world -> {
            world.devices.inject(world.devices.settings.coversOwnStep() ? Fault.GRADIENTS : Fault.UPDATES);
            world.run();
            long interval = world.devices.settings.every() > 0 ? world.devices.settings.every() : world.reference.steps;
            assertThat(world.devices.blamedAtStep - world.devices.fromStep).isBetween(0L, interval - 1);
            assertThat(world.devices.admitsDoubt()).isFalse();
            assertThat(world.devices.record.disputed()).isEmpty();
            assertThat(world.rollbacks).isOne();
        });
    }

    @Test
    void shouldRepairTheDamageOrAdmitADoubtAmidAllOtherFaults() {
        AtomicInteger repaired = new AtomicInteger();
        forSchedules(3, SimWorld::new, world -> {
            world.devices.inject(Fault.GRADIENTS);
            world.run();
            repaired.addAndGet(world.devices.blamedAtStep > 0 && !world.devices.admitsDoubt() ? 1 : 0);
        });
        assertCoverage("repaired runs", repaired.get(), SCHEDULES / 10);
    }

    /**
     * A generation that was given up can train on, and the run may adopt its state later. This schedule fails if the audit
     * record has forgotten its workers. A change of the protocol changes the schedules, and may need new seeds.
     */
    @Test
    void shouldDoubtTheStepsOfADeviceThatTrainedWithoutItsCoordinator() {
        SimWorld world = new SimWorld(1418);
        world.devices.inject(Fault.GRADIENTS);

        world.run();

        assertThat(world.devices.admitsDoubt()).isTrue();
    }

    /** In this schedule, healthy devices replay a wrong step of the ledger while the run has no coordinator. */
    @Test
    void shouldCompareAReplayThatANewCoordinatorDidNotSee() {
        SimWorld world = new SimWorld(155003822);
        world.devices.inject(Fault.GRADIENTS);

        world.run();

        assertThat(world.ledger.get(0).gradientDigest())
                .isEqualTo(world.reference.decision(1).gradientDigest());
    }

    /** In this schedule, a rollback begins after a wrong step of the ledger was replayed, but before it was compared. */
    @Test
    void shouldNotRollBackToAReplayedStepThatWasNotCompared() {
        SimWorld world = new SimWorld(64902185);
        world.devices.inject(Fault.GRADIENTS);

        world.run();

        assertThat(world.ledger.get(0).gradientDigest())
                .isEqualTo(world.reference.decision(1).gradientDigest());
    }

    /** The faulty device trains on alone and then returns. In the first schedule, that is after the last audit. */
    @ParameterizedTest
    @ValueSource(longs = {183394817, 4530})
    void shouldNotSaveTheStateOfADeviceThatTheRunHadGivenUp(long seed) {
        SimWorld world = new SimWorld(seed);
        world.devices.inject(Fault.GRADIENTS);

        world.run();

        assertThat(world.devices.admitsDoubt()).as("the weights were checked").isFalse();
    }

    @Test
    void shouldLoseNothingIfTheCoordinatorDiesDuringAnAuditOrItsRollback() {
        forSchedules(3, seed -> SimWorld.withFixedWorkers(seed, false), world -> {
            world.devices.inject(Fault.GRADIENTS);
            world.when(
                    () -> !world.devices.record.disputed().isEmpty(),
                    () -> world.schedule(world.random.nextInt(400_000_000), world.coordinator::kill));
            world.when(() -> world.devices.blamedAtStep > 0, world.coordinator::kill);
            world.run();
            assertThat(world.devices.blamedAtStep).isPositive();
            assertThat(world.devices.admitsDoubt()).isFalse();
        });
    }

    @Test
    void shouldAuditADeviceBeforeItIsDrained() {
        forSchedules(3, seed -> SimWorld.withFixedWorkers(seed, false), world -> {
            world.devices.inject(Fault.GRADIENTS);
            world.devices.fromStep = 1;
            world.when(() -> !world.ledger.isEmpty(), () -> world.coordinator.drain(world.devices.slot));
            world.run();
            assertThat(world.devices.blamedAtStep).isBetween(1L, 4L);
            assertThat(world.devices.admitsDoubt()).isFalse();
        });
    }

    @Test
    void shouldKeepItsWeightsWhenPausedAmidAllOtherFaults() {
        AtomicInteger pauses = new AtomicInteger();
        forSchedules(1, SimWorld::new, world -> {
            world.when(() -> !world.ledger.isEmpty(), world.coordinator::pauseForAnotherJob);
            world.run();
            pauses.addAndGet(world.suspends);
        });
        assertCoverage("pauses", pauses.get(), SCHEDULES / 5);
    }

    @Test
    void shouldContinueWithoutARollbackIfNoDeviceCanBeBlamed() {
        forSchedules(2, seed -> SimWorld.withFixedWorkers(seed, false), world -> {
            world.devices.inject(world.slots == 2 ? Fault.GRADIENTS : Fault.NOT_REPEATABLE);
            world.run();
            assertThat(world.rollbacks).isZero();
            assertThat(world.ledger).hasSize((int) world.reference.steps);
            assertThat(world.devices.record.faulty()).isEmpty();
            assertThat(world.devices.record.rollbackSteps(true))
                    .singleElement()
                    .matches(step -> step < world.devices.fromStep);
        });
    }

    private static void forSchedules(int minWorkers, LongFunction<SimWorld> schedule, Consumer<SimWorld> check) {
        int checked = 0;
        for (long seed : seeds(SCHEDULES)) {
            SimWorld world = schedule.apply(seed);
            if (world.slots >= minWorkers
                    && world.devices.settings.every() != ClusterSpec.AUDIT_OFF
                    && world.reference.nonFiniteStep == 0) {
                try {
                    check.accept(world);
                } catch (AssertionError e) {
                    throw new AssertionError(
                            "-Dsteel.seed=" + seed + " with " + world.devices.record + ": " + e.getMessage(), e);
                }
                checked++;
            }
        }
        assertCoverage("schedules", checked, SCHEDULES / 3);
    }
}
