package org.steelworks.core.simulation;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.steelworks.core.halving.SweepPoint;
import org.steelworks.core.schedule.Policy;

/** A schedule in which several jobs share a cluster, and users make requests amid the faults. */
final class ClusterSchedule {
    static final int MIN_JOBS = 3;
    static final int MIN_FAULTS = 5;

    private static final int MAX_JOBS = 6;

    enum Request {
        SUBMIT,
        STOP,
        SCALE,
        PRIORITY,
        DRAIN,
        FORK,
        ADD_DATA,
        DELETE
    }

    final SimWorld world;
    final Map<Request, Integer> requests = new EnumMap<>(Request.class);
    private final SplittableRandom random;

    ClusterSchedule(long seed) {
        world = new SimWorld(seed, false);
        random = world.random;
        world.minTickNs = 100 * MS;
        world.leafNs = (50 + random.nextInt(400)) * MS;
        world.childTaskMs = 1 + random.nextInt(2000);
        world.slowCopies = random.nextInt(4) == 0;
        world.network.lossRate = random.nextInt(2) * 0.02;
        world.network.duplicateRate = random.nextInt(2) * 0.02;
        world.control.policy = random.nextInt(8) == 0 ? Policy.QUEUE : Policy.SHARE;
        world.control.rejoinMs = 1 + random.nextInt(8000);
        int hosts = 1 + random.nextInt(3);
        for (int slots = 2 + random.nextInt(4); slots > 0; slots--) {
            world.schedule(random.nextInt(1000) * MS, world.addSlot(random.nextInt(hosts))::boot);
        }
        int spanMs = 20_000 + random.nextInt(40_000);
        if (Math.floorMod(seed, 3) == 0) {
            world.kinds.mix(spanMs);
        } else if (Math.floorMod(seed, 3) == 1) {
            addGpus(spanMs);
        }
        world.faultsEndNs = spanMs * MS;
        for (int i = 0; i < MIN_JOBS; i++) {
            SimJob job = newJob(i);
            // The last job arrives after the last fault, so that no schedule ends before that.
            world.schedule(
                    i == MIN_JOBS - 1 ? world.faultsEndNs : MS * i * random.nextInt(spanMs / 2),
                    () -> world.user.submit(job));
        }
        for (int i = MIN_FAULTS + random.nextInt(8); i > 0; i--) {
            world.schedule(random.nextInt(spanMs) * MS, this::injectFault);
        }
        for (int i = 4 + random.nextInt(10); i > 0; i--) {
            world.schedule(random.nextInt(spanMs) * MS, this::request);
        }
        if (world.slots.size() >= 3 && random.nextBoolean() && !world.kinds.areMixed()) {
            addWrongDevice(spanMs);
        }
        if (seed % 4 == 1) {
            addSlowLink(new SplittableRandom(~seed), spanMs);
        }
        world.failOnIdleWorkers = world.control.policy == Policy.SHARE;
    }

    /** Later jobs tend to have a higher priority, so that they pause earlier ones. */
    private SimJob newJob(int number) {
        int slots = world.slots.size();
        SimJob job = new SimJob(
                world,
                new SimValues(
                        slots + random.nextInt(3),
                        1 + random.nextInt(3),
                        4 + random.nextInt(20),
                        1 + random.nextInt(4),
                        2 + random.nextInt(20),
                        0,
                        false));
        job.maxWorkers = random.nextBoolean() ? slots : 1 + random.nextInt(slots);
        job.minWorkers = 1 + random.nextInt(job.maxWorkers);
        job.replicas = 1 + random.nextInt(2);
        job.priority = random.nextInt(1 + number);
        job.mirrored = random.nextBoolean();
        world.kinds.onNewJob(job);
        return job;
    }

    /** Adds a sweep with halving. Requests and faults reach its points like other jobs, and one point may fail. */
    ClusterSchedule withSweep() {
        int settings = 3 + random.nextInt(2);
        int seeds = 1 + random.nextInt(2);
        int factor = 2 + random.nextInt(2);
        int steps = 10 + random.nextInt(10);
        List<SimJob> points = new ArrayList<>();
        for (int index = 0; index < settings * seeds; index++) {
            SweepPoint point = new SweepPoint("s", factor, index, settings * seeds, index / seeds, settings);
            SimValues values = new SimValues(
                    world.slots.size() + random.nextInt(3),
                    1 + random.nextInt(3),
                    steps,
                    2,
                    2 + random.nextInt(20),
                    random.nextInt(12) == 0 ? 1 + random.nextInt(4) : 0,
                    false);
            SimJob job = new SimJob(world, values.withRounds(point.schedule().steps(steps)));
            job.point = point;
            job.maxWorkers = 1 + random.nextInt(world.slots.size());
            job.replicas = 1 + random.nextInt(2);
            job.priority = 1;
            world.kinds.onNewJob(job);
            points.add(job);
        }
        world.schedule(0, () -> submitInTurn(points));
        return this;
    }

    /** Gives the first jobs a time limit that most of them use up. */
    ClusterSchedule withTimeLimits() {
        world.jobs.forEach(job -> job.timeLimitSeconds = 2L + random.nextInt(20));
        return this;
    }

    private void submitInTurn(List<SimJob> jobs) {
        if (!jobs.isEmpty()) {
            world.user.submit(jobs.get(0));
            world.when(() -> world.user.isAccepted(jobs.get(0)), () -> submitInTurn(jobs.subList(1, jobs.size())));
        }
    }

    /** All workers have GPUs of one model. Cards change their slots, or are replaced. */
    private void addGpus(int spanMs) {
        world.kinds.useGpus();
        for (int i = random.nextInt(4); i > 0; i--) {
            world.schedule(random.nextInt(spanMs) * MS, world.cards::changeAny);
        }
        if (random.nextBoolean()) {
            world.when(
                    () -> world.sharedDevice.finding() != null,
                    () -> world.schedule(random.nextInt(5000) * MS, world.cards::changeAny));
        }
    }

    /** The first and the last job may have enough workers for a vote. The disk may fill before the audit that finds the device. */
    private void addWrongDevice(int spanMs) {
        SimJob job = world.job();
        job.maxWorkers = world.slots.size();
        world.jobs.get(MIN_JOBS - 1).maxWorkers = world.slots.size();
        int wrongMs = random.nextInt(spanMs / (random.nextBoolean() ? 1 : 10));
        world.sharedDevice.turnWrongAt(wrongMs * MS);
        if (random.nextBoolean()) {
            addRecoveries(wrongMs, spanMs);
        }
        if (random.nextBoolean()) {
            world.when(
                    () -> !job.devices.record.disputed().isEmpty(),
                    () -> world.faults.inject(SimFaults.Fault.DISK_FULL));
        }
    }

    /** The device's fault comes and goes. It has returned by the time that the last job arrives. */
    private void addRecoveries(int wrongMs, int spanMs) {
        for (int atMs = wrongMs + 1 + random.nextInt(8000); atMs < spanMs; atMs += 1 + random.nextInt(8000)) {
            world.schedule(atMs * MS, world.sharedDevice::recover);
            atMs = Math.min(spanMs, atMs + 1 + random.nextInt(15_000));
            world.schedule(atMs * MS, world.sharedDevice::relapse);
        }
    }

    /** One host's link falls to between 3 and 300 Mbit/s, and recovers before the other faults end. */
    private void addSlowLink(SplittableRandom draws, int spanMs) {
        String host = world.slots.get(draws.nextInt(world.slots.size())).id.node();
        double bits = 3e6 * Math.pow(100, draws.nextDouble());
        int fromMs = draws.nextInt(spanMs / 2);
        world.schedule(fromMs * MS, () -> world.links.limit(host, bits));
        world.schedule((fromMs + draws.nextInt(spanMs / 2)) * MS, () -> world.links.limit(host, SimLinks.USUAL_BITS));
    }

    private void injectFault() {
        int before = world.faults.total();
        while (world.faults.total() == before) {
            world.faults.injectAny();
        }
    }

    private void request() {
        Request request = Request.values()[random.nextInt(Request.values().length)];
        SimJob job = world.jobs.get(random.nextInt(world.jobs.size()));
        requests.merge(request, 1, Integer::sum);
        switch (request) {
            case SUBMIT -> {
                if (world.jobs.size() < MAX_JOBS) {
                    world.user.submit(newJob(world.jobs.size()));
                }
            }
            case STOP -> world.user.stop(job);
            case SCALE -> world.user.scale(job, 1 + random.nextInt(world.slots.size()));
            case PRIORITY -> world.user.setPriority(job, random.nextInt(4));
            case DRAIN -> drain(world.slots.get(random.nextInt(world.slots.size())));
            case FORK -> {
                if (job.newestCheckpoint() > 0
                        && job.newestCheckpoint() < job.reference.steps
                        && world.jobs.size() < MAX_JOBS) {
                    world.user.submit(job.fork());
                }
            }
            case ADD_DATA -> world.user.addData(job);
            case DELETE -> world.user.delete(job);
        }
    }

    private void drain(SimSlot slot) {
        long durationNs = random.nextInt(20_000) * MS;
        world.note(() -> slot.id + " is drained");
        slot.setDrained(true);
        world.schedule(durationNs, () -> slot.setDrained(false));
    }
}
