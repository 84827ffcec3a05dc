package org.steelworks.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.simulation.SimCoverage.assertCoverage;
import static org.steelworks.core.simulation.SimCoverage.seeds;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.Base;
import org.steelworks.core.simulation.SimDeviceFaults.Fault;
import org.steelworks.core.spec.ClusterSpec;

/**
 * Simulates devices that compute wrong finite results. In every schedule, the invariants also check that no healthy
 * device is excluded, and that the ledger and the weights are right unless the run admits a doubt.
 */
class AuditSimulationTest {
    private static final int SCHEDULES = Integer.getInteger("steel.schedules", 90);

    @Test
    void shouldExcludeAWrongDeviceAtTheNextAudit() {
        forSchedules(3, seed -> SimSchedules.withFixedWorkers(seed, false), world -> {
            // An owner who recomputes the revoked steps would add a rollback.
            world.job().ownerRepairs = false;
            world.job().devices.inject(world.job().devices.settings.coversOwnStep() ? Fault.GRADIENTS : Fault.UPDATES);
            world.run();
            long interval = world.job().devices.settings.every() > 0
                    ? world.job().devices.settings.every()
                    : world.job().reference.steps;
            assertThat(world.job().devices.blamedAtStep - world.job().devices.fromStep)
                    .isBetween(0L, interval - 1);
            assertThat(world.job().devices.admitsDoubt()).isFalse();
            assertThat(world.job().devices.record.disputed()).isEmpty();
            assertThat(world.job().rollbacks).isOne();
        });
    }

    @Test
    void shouldRepairTheDamageOrAdmitADoubtAmidAllOtherFaults() {
        AtomicInteger repaired = new AtomicInteger();
        forSchedules(3, SimSchedules::withFaults, world -> {
            world.job().devices.inject(Fault.GRADIENTS);
            world.run();
            repaired.addAndGet(
                    world.job().devices.blamedAtStep > 0 && !world.job().devices.admitsDoubt() ? 1 : 0);
        });
        assertCoverage("repaired runs", repaired.get(), SCHEDULES / 10);
    }

    /** The ledger holds steps of a device that is gone. The second coordinator meets their replay halfway. */
    @Test
    void shouldNotPublishAReplayedStepBeforeItIsComparedWithTheLedger() {
        forSchedules(1, 30, seed -> SimSchedules.withFixedWorkers(seed, false), world -> {
            SimJob job = world.job();
            job.reference = new SimValues(job.reference.leaves, 2, 30, 10, 4, 0, false);
            job.saveEveryNs = 0;
            world.when(() -> job.ledger.size() >= 24, () -> {
                world.slots.forEach(SimSlot::kill);
                world.control.kill();
                replayAcrossARestart(world);
            });
            world.run();
            assertThat(job.rollbacks > 0 || job.devices.replayFailed).isTrue();
        });
    }

    private static void replayAcrossARestart(SimWorld world) {
        SimJob job = world.job();
        job.checkpoints.clear();
        job.corrupted = true;
        job.devices.reachedWeights = true;
        job.devices.fault = Fault.GRADIENTS;
        job.ledger.replaceAll(step ->
                step.step() < 6 ? step : job.reference.withDataChangeAfter(5).decision(step.step()));
        world.when(() -> job.lastAcceptedStep == 1, () -> {
            job.launch.moveFeed();
            world.when(() -> job.plan.base().source() == Base.Source.MEMBERS, job.launch::crash);
        });
    }

    @Test
    void shouldLoseNothingIfTheCoordinatorDiesDuringAnAuditOrItsRollback() {
        forSchedules(3, seed -> SimSchedules.withFixedWorkers(seed, false), world -> {
            world.job().devices.inject(Fault.GRADIENTS);
            world.when(
                    () -> !world.job().devices.record.disputed().isEmpty(),
                    () -> world.schedule(world.random.nextInt(400_000_000), world.control::kill));
            world.when(() -> world.job().devices.blamedAtStep > 0, world.control::kill);
            world.run();
            // The verdict may reach the scheduler, but not the run's own record, before the coordinator dies.
            assertThat(world.job().devices.blamedAtStep > 0 || world.times(Situation.EXCLUSION) > 0)
                    .isTrue();
            assertThat(world.job().devices.admitsDoubt()).isFalse();
        });
    }

    @Test
    void shouldAuditADeviceBeforeItIsDrained() {
        forSchedules(3, seed -> SimSchedules.withFixedWorkers(seed, false), world -> {
            world.job().devices.inject(Fault.GRADIENTS);
            world.job().devices.fromStep = 1;
            world.when(
                    () -> !world.job().ledger.isEmpty(),
                    () -> world.slots.get(world.job().devices.slot).setDrained(true));
            world.run();
            assertThat(world.job().devices.blamedAtStep).isBetween(1L, 4L);
            assertThat(world.job().devices.admitsDoubt()).isFalse();
        });
    }

    @Test
    void shouldBorrowAnIdleWorkerToSettleADisputeBetweenTwo() {
        forSchedules(3, seed -> SimSchedules.withFixedWorkers(seed, false), world -> {
            SimJob job = world.job();
            job.minWorkers = 2;
            job.maxWorkers = 2;
            job.replicas = 1;
            job.devices.inject(Fault.GRADIENTS);
            job.devices.slot = -1;
            job.devices.fromStep = 2;
            world.when(
                    () -> job.plan != null,
                    () -> job.devices.slot =
                            job.plan.generation().members().get(0).worker().slot());
            world.run();
            assertThat(job.devices.blamedAtStep).isPositive();
            assertThat(job.devices.record.disputed()).isEmpty();
        });
    }

    @Test
    void shouldContinueWithoutARollbackIfNoDeviceCanBeBlamed() {
        forSchedules(2, seed -> SimSchedules.withFixedWorkers(seed, false), world -> {
            world.job().devices.inject(world.slots.size() == 2 ? Fault.GRADIENTS : Fault.NOT_REPEATABLE);
            world.run();
            assertThat(world.job().rollbacks).isZero();
            assertThat(world.job().ledger).hasSize((int) world.job().reference.steps);
            assertThat(world.job().devices.record.faulty()).isEmpty();
            assertThat(world.job().devices.record.rollbackSteps(true))
                    .singleElement()
                    .matches(step -> step < world.job().devices.fromStep);
        });
    }

    private static void forSchedules(int minWorkers, LongFunction<SimWorld> schedule, Consumer<SimWorld> check) {
        forSchedules(minWorkers, SCHEDULES, schedule, check);
    }

    private static void forSchedules(
            int minWorkers, int count, LongFunction<SimWorld> schedule, Consumer<SimWorld> check) {
        int checked = 0;
        for (long seed : seeds(count)) {
            SimWorld world = schedule.apply(seed);
            if (world.slots.size() >= minWorkers
                    && world.job().devices.settings.every() != ClusterSpec.AUDIT_OFF
                    && world.job().reference.nonFiniteStep == 0) {
                try {
                    check.accept(world);
                } catch (AssertionError e) {
                    throw new AssertionError(
                            "-Dsteel.seed=" + seed + " with " + world.job().devices.record + ": " + e.getMessage(), e);
                }
                checked++;
            }
        }
        assertCoverage("schedules", checked, count / 3);
    }
}
