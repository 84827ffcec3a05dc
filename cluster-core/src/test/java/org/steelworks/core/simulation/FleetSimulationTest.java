package org.steelworks.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.simulation.SimCoverage.seeds;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates the step protocol on many machines, and on machines with many workers. {@code -Dsteel.fleet.schedules} and
 * {@code -Dsteel.fleet.workers} set the number of schedules with 128 machines, and the workers of each machine.
 */
class FleetSimulationTest {
    private static final int SCHEDULES = Integer.getInteger("steel.fleet.schedules", 1);
    private static final int WORKERS_PER_MACHINE = Integer.getInteger("steel.fleet.workers", 2);
    private static final SimFleet.Size THREE_MACHINES = new SimFleet.Size(3, 8, 48);
    private static final String JOINING_HOST = "host-2";

    /** The short form is {@code StepProtocolSimulationTest}. */
    @Test
    @Tag("long")
    void shouldMatchAnUninterruptedRunOn128MachinesAndExpelNoHealthyWorker() {
        for (long seed : seeds(SCHEDULES)) {
            SimFleet fleet = new SimFleet(seed, new SimFleet.Size(128, WORKERS_PER_MACHINE, 16));

            fleet.world.run();

            assertThat(fleet.pending)
                    .as("faults left with -Dsteel.seed=%s", seed)
                    .isEmpty();
            assertThat(fleet.world.job().events.expelledSlots)
                    .as("-Dsteel.seed=%s", seed)
                    .isSubsetOf(fleet.harmedSlots);
        }
    }

    @Test
    void shouldSendTheWeightsOnceToAJoiningMachine() {
        for (long seed : seeds(4)) {
            SimWorld world = withJoiningMachine(seed);

            world.run();

            // All buckets have the same size.
            double copies = world.catchUpWeightsByHost.get(JOINING_HOST) / (double) world.job().reference.buckets;
            assertThat(copies).as("-Dsteel.seed=%s", seed).isBetween(1.0, 1.1);
        }
    }

    /** The relay still reaches the coordinator and its own machine, so only the weights that it owes are missing. */
    @Test
    void shouldExpelOnlyAJoiningRelayThatIsCutOffFromOtherMachines() {
        for (long seed : seeds(2)) {
            SimWorld world = withJoiningMachine(seed);
            int relay = world.job().minWorkers + world.random.nextInt(THREE_MACHINES.workersPerMachine());
            List<Integer> remote =
                    IntStream.range(0, world.job().minWorkers).boxed().toList();
            world.network.separate(
                    List.of(relay), remote, Duration.ofSeconds(40).toNanos());

            world.run();

            assertThat(world.job().events.expelledSlots)
                    .as("-Dsteel.seed=%s", seed)
                    .containsExactly(relay);
        }
    }

    /** The coordinator pauses while the last machine starts, so that its workers join in one generation. */
    private static SimWorld withJoiningMachine(long seed) {
        SimWorld world = SimSchedules.fleet(seed, THREE_MACHINES, 12, false);
        world.when(() -> !world.job().ledger.isEmpty(), () -> {
            world.control.pause(Duration.ofMillis(600).toNanos());
            world.slots.subList(world.job().minWorkers, world.slots.size()).forEach(SimSlot::boot);
        });
        return world;
    }
}
