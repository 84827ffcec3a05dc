package org.steelworks.core.simulation;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.steelworks.core.simulation.SimFaults.Fault;

/**
 * A schedule in which the journal and the control nodes' disks go back in time, amid requests and kills. Every second schedule
 * also has audits and a wrong device. A fault waits until another copy has everything that it destroys, so no acknowledged
 * request and no verdict may be lost.
 */
final class HistorySchedule {
    private static final int SPAN_MS = 12_000;

    private static final List<Fault> KILLS = List.of(
            Fault.KILL,
            Fault.TWO_KILLED,
            Fault.ALL_KILLED,
            Fault.NODE_FOLDER_LOST,
            Fault.RUN_CRASHES,
            Fault.CONTROL_KILLED);

    final SimWorld world;

    private final SplittableRandom random;

    HistorySchedule(long seed) {
        world = new SimWorld(seed, false);
        random = world.random;
        world.witnesses.enabled = true;
        world.minTickNs = 200 * MS;
        world.leafNs = (100 + random.nextInt(300)) * MS;
        world.chanceFactor = 0;
        world.faultsEndNs = SPAN_MS * MS;
        world.failOnIdleWorkers = true;
        boolean hasWrongDevice = seed % 2 == 0;
        for (int slots = (hasWrongDevice ? 3 : 1) + random.nextInt(2); slots > 0; slots--) {
            world.schedule(0, world.addSlot(slots)::boot);
        }
        if (hasWrongDevice) {
            addWrongDevice();
        }
        for (int i = 0; i < 3; i++) {
            SimJob job = newJob();
            world.schedule(i == 2 ? world.faultsEndNs : MS * i * random.nextInt(SPAN_MS), () -> world.user.submit(job));
        }
        atRandomTimes(3, this::request);
        atRandomTimes(12, world.tokens::step);
        atRandomTimes(2, this::backUp);
        atRandomTimes(1, () -> world.when(this::canGoBack, this::sendOtherAway));
        atRandomTimes(2, this::goBackSoon);
        atRandomTimes(1, this::kill);
    }

    /** The journal may also go back during the first dispute, and after the first finding. */
    private void addWrongDevice() {
        if (random.nextBoolean()) {
            world.kinds.useGpus();
        }
        world.sharedDevice.turnWrongAt(random.nextInt(SPAN_MS / 2) * MS);
        mayGoBackAfter(
                () -> world.jobs.stream().anyMatch(job -> !job.audits.disputed().isEmpty()));
        mayGoBackAfter(() -> world.sharedDevice.finding() != null);
    }

    private void mayGoBackAfter(BooleanSupplier condition) {
        if (random.nextInt(3) > 0) {
            world.when(condition, () -> world.schedule(random.nextInt(1500) * MS, this::goBackSoon));
        }
    }

    private void kill() {
        world.faults.inject(KILLS.get(random.nextInt(KILLS.size())));
    }

    private void goBackSoon() {
        world.when(this::canGoBack, this::goBack);
    }

    private void atRandomTimes(int least, Runnable action) {
        for (int i = least + random.nextInt(least + 1); i > 0; i--) {
            world.schedule(random.nextInt(SPAN_MS) * MS, action);
        }
    }

    private SimJob newJob() {
        SimJob job = new SimJob(
                world,
                new SimValues(
                        Math.max(2, world.slots.size()),
                        1 + random.nextInt(2),
                        3 + random.nextInt(8),
                        4,
                        2 + random.nextInt(4),
                        0,
                        false));
        job.minWorkers = 1 + random.nextInt(job.maxWorkers);
        job.priority = random.nextInt(2);
        return job;
    }

    private void request() {
        SimJob job = world.jobs.get(random.nextInt(world.jobs.size()));
        switch (random.nextInt(4)) {
            case 0 -> world.user.stop(job);
            case 1 -> world.user.delete(job);
            case 2 -> world.user.setPriority(job, random.nextInt(3));
            default -> world.user.addData(job);
        }
    }

    private void backUp() {
        world.witnesses.backUp();
        world.tokens.backUp();
    }

    /** The journal may go back meanwhile. The other node then returns with older facts than the leader's. */
    private void sendOtherAway() {
        int awayMs = 1 + random.nextInt(4000);
        world.witnesses.sendOtherAway(awayMs * MS);
        world.schedule(random.nextInt(2 * awayMs) * MS, () -> {
            if (world.control.canBeSuperseded() && world.witnesses.isOnlyTheLeadersCurrent()) {
                if (random.nextBoolean()) {
                    world.control.kill();
                }
                world.journal.goBack();
                world.count(Situation.JOURNAL_LOST_WITH_ONE_WITNESS);
            }
        });
    }

    private boolean canGoBack() {
        return world.control.canBeSuperseded() && world.witnesses.areBothCurrent();
    }

    /** The journal, a disk or both go back. The scheduler survives that, restarts, or moves to the other node. A kill may follow. */
    private void goBack() {
        int what = random.nextInt(3);
        int scheduler = random.nextInt(3);
        if (scheduler > 0) {
            world.control.kill();
        }
        if (what != 0) {
            world.journal.goBack();
            world.tokens.putBackDatabase();
        }
        if (what != 1) {
            int node = scheduler == 0 ? 1 - world.witnesses.leader() : random.nextInt(2);
            world.witnesses.putBack(node);
            world.tokens.putBackNode(node);
        }
        if (scheduler == 2) {
            world.control.startOnTheOtherNode();
        }
        if (random.nextInt(3) == 0) {
            world.schedule(random.nextInt(4000) * MS, this::kill);
        }
    }
}
