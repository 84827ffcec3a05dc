package org.steelworks.core.simulation;

import static org.steelworks.core.simulation.SimCoverage.assertCoverage;
import static org.steelworks.core.simulation.SimCoverage.seeds;

import org.junit.jupiter.api.Test;
import org.steelworks.core.spec.ClusterSpec;

/**
 * Simulates runs whose steps depend on a random outside world. See {@link SimEnvironment} for what the invariants then
 * check. {@link StepProtocolSimulationTest} describes the properties.
 */
class ReplySimulationTest {
    private static final int SCHEDULES = SimCoverage.schedules(80);

    @Test
    void shouldAgreeWithAReadOnlyReplayOfTheRecordAmidAllFaults() {
        SimCoverage coverage = new SimCoverage();
        for (long seed : seeds(SCHEDULES)) {
            SimWorld world = withEnvironment(SimSchedules.withFaults(seed));
            world.run();
            coverage.add(world);
        }
        coverage.assertMoreThan(SCHEDULES / 2, Situation.REPEATED_ENTRY);
        coverage.assertMoreThan(
                0,
                Situation.ENTRY_IN_CHUNKS,
                Situation.REPLIES_LOST_IN_A_FAILOVER,
                Situation.CHECKPOINT_FALLBACK,
                Situation.TAKEOVER,
                SimFaults.Fault.KILL,
                SimFaults.Fault.HOST_CUT_OFF,
                SimFaults.Fault.POWER_CUT);
        if (SCHEDULES >= 1000) {
            coverage.assertMoreThan(0, Situation.OWN_ENTRY_CAME_SECOND);
        }
    }

    @Test
    void shouldPassOverTheEntriesOfAWrongDeviceAfterARollback() {
        SimCoverage coverage = new SimCoverage();
        int repaired = 0;
        for (long seed : seeds(SCHEDULES / 2)) {
            SimWorld world = withEnvironment(
                    seed % 4 == 0 ? SimSchedules.withFaults(seed) : SimSchedules.withFixedWorkers(seed, false));
            SimJob job = world.job();
            if (world.slots.size() >= 3
                    && job.devices.settings.every() != ClusterSpec.AUDIT_OFF
                    && job.reference.nonFiniteStep == 0) {
                job.devices.inject(SimDeviceFaults.Fault.GRADIENTS);
                world.run();
                coverage.add(world);
                repaired += job.rollbacks > 0 && !job.devices.admitsDoubt() ? 1 : 0;
            }
        }
        assertCoverage("repaired runs", repaired, SCHEDULES / 20);
        coverage.assertMoreThan(SCHEDULES / 4, Situation.UNFIT_ENTRY);
    }

    private static SimWorld withEnvironment(SimWorld world) {
        SimEnvironment.addTo(world.job(), SimValues.mix(world.seed) % 2 == 0);
        return world;
    }
}
