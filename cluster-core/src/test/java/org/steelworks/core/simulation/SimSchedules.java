package org.steelworks.core.simulation;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.SplittableRandom;
import java.util.stream.IntStream;

/** Creates the schedules with one job. A seed chooses the sizes, the quality of the links and the faults. */
final class SimSchedules {
    private static final int LONG_LEAF_SEED_INTERVAL = 50;
    private static final int SCALE_UP_SEED_INTERVAL = 5;
    /** One in this many schedules has operations of up to 30 minutes, and takes about 100 times as long to simulate. */
    private static final int SLOW_SEED_INTERVAL = 250;

    private SimSchedules() {}

    static SimWorld withFaults(long seed) {
        SimWorld world = create(seed, true, seed % SLOW_SEED_INTERVAL == SLOW_SEED_INTERVAL - 1, false);
        scheduleFaults(world);
        return world;
    }

    /** Workers join early, and leaves are very uneven. No worker should be reported as slow. */
    static SimWorld faultFree(long seed) {
        return create(seed, false, false, false);
    }

    /** Training starts only when all workers have joined, and there are no faults. */
    static SimWorld withFixedWorkers(long seed, boolean slow) {
        return create(seed, false, slow, true);
    }

    /** Operations are slow, and the same workers form new generations at random times. */
    static SimWorld withNewGenerations(long seed) {
        SimWorld world = withFixedWorkers(seed, true);
        world.failOnRepeatedWork = true;
        for (int i = 0; i < 6; i++) {
            world.schedule(
                    world.randomDelay(i < 2 ? 300 : 3000), () -> world.faults.inject(SimFaults.Fault.FEED_MOVED));
        }
        return world;
    }

    /**
     * Creates a cluster of equal machines. It has no faults until {@link SimFleet} injects them. The last machine does not
     * start by itself.
     *
     * @param lossy whether frames are occasionally lost or duplicated, and operations delayed
     */
    static SimWorld fleet(long seed, SimFleet.Size size, int steps, boolean lossy) {
        SimWorld world = new SimWorld(seed, false);
        int slots = size.machines() * size.workersPerMachine();
        IntStream.range(0, slots).forEach(slot -> world.addSlot(slot / size.workersPerMachine()));
        SimJob job = new SimJob(
                world,
                new SimValues(slots + world.random.nextInt(slots), size.buckets(), steps, 4, 5, 0, seed % 3 == 2));
        job.minWorkers = slots - size.workersPerMachine();
        world.slots
                .subList(0, job.minWorkers)
                .forEach(slot -> world.schedule(world.random.nextInt(300) * MS, slot::boot));
        world.network.lossRate = 0.02;
        world.network.duplicateRate = 0.02;
        world.faultsEndNs = lossy ? 600_000 * MS : 0;
        // Each step has the usual number of mishaps, however many workers take part.
        world.chanceFactor = 3.0 / slots;
        world.minTickNs = 25 * MS;
        world.user.submit(job);
        return world;
    }

    private static SimWorld create(long seed, boolean faults, boolean slow, boolean waitForAllWorkers) {
        SimWorld world = new SimWorld(seed, slow);
        SplittableRandom random = world.random;
        int slots = 1 + random.nextInt(6);
        int hosts = 1 + random.nextInt(3);
        IntStream.range(0, slots).forEach(slot -> world.addSlot(random.nextInt(hosts)));
        // Few replicas, more buckets than workers, and workers that join late make buckets move.
        boolean growing = faults && !slow && seed % SCALE_UP_SEED_INTERVAL == 2;
        int steps = 3 + random.nextInt(8) + ((faults && !growing) || slow ? 0 : SimWorld.LONG_LEAF_INTERVAL);
        SimJob job = new SimJob(
                world,
                new SimValues(
                        slots + random.nextInt(17 - slots),
                        1 + random.nextInt(4) + (growing ? slots : 0),
                        steps,
                        1 + random.nextInt(4),
                        1 + random.nextInt(5),
                        random.nextInt(10) == 0 && !waitForAllWorkers ? 1 + random.nextInt(steps) : 0,
                        faults && seed % 7 == 3));
        int maxCount = growing ? (slots + 1) / 2 : slots;
        job.replicas = 1 + random.nextInt(maxCount);
        job.minWorkers = waitForAllWorkers ? slots : 1 + random.nextInt(maxCount);
        job.saveEveryNs = random.nextBoolean() ? 0 : 1 + world.randomDelay(1000);
        job.skipNonFinite = random.nextInt(4) > 0;
        world.longLeaves = !slow && (!faults || seed % LONG_LEAF_SEED_INTERVAL == 0);
        world.slowCopies = random.nextInt(4) == 0;
        for (SimSlot slot : world.slots) {
            world.schedule(random.nextInt(3000) * MS / (slot.id.slot() < job.minWorkers ? 10 : 1), slot::boot);
        }
        world.user.submit(job);
        return world;
    }

    private static void scheduleFaults(SimWorld world) {
        SplittableRandom random = world.random;
        world.network.lossRate = random.nextInt(3) * 0.02;
        world.network.duplicateRate = random.nextInt(3) * 0.02;
        world.control.rejoinMs = random.nextBoolean() ? 1 : 3000;
        world.faultsEndNs = (3 + random.nextInt(15)) * 1000L * MS * world.durations.faultIntervalScale();
        int intervalMs = (int) (2000 / (0.5 + random.nextDouble() * 3));
        for (long atNs = world.randomDelay(1500);
                atNs < world.faultsEndNs;
                atNs += MS + world.randomDelay(intervalMs)) {
            world.schedule(atNs, world.faults::injectAny);
        }
        if (random.nextInt(4) == 0) {
            world.schedule(world.randomDelay(3000), () -> world.user.stop(world.job()));
        }
        for (int i = random.nextInt(3) == 0 ? 1 + random.nextInt(3) : 0; i > 0; i--) {
            world.schedule(world.randomDelay(5000), () -> world.user.addData(world.job()));
        }
    }
}
