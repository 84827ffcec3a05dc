package org.steelworks.core.simulation;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** The faults that a schedule can inject. */
final class SimFaults {
    private static final long FLAP_NS = 2000 * MS;

    enum Fault {
        KILL,
        TWO_KILLED,
        ALL_KILLED,
        HOST_KILLED,
        HANG,
        DEVICE_HANGS,
        NOT_FINITE_ONCE,
        PARTITION,
        ONE_WAY_CUT,
        HOST_CUT_OFF,
        HOST_CUT_OFF_ONE_WAY,
        EVERY_HOST_ALONE,
        LINK_FLAPS,
        /** A host is removed from the cluster, and rejoins with its processes. */
        HOST_REMOVED,
        /** A host returns with its devices and an empty node folder, as a replaced Pod does. */
        NODE_FOLDER_LOST,
        CONTROL_KILLED,
        CONTROL_PAUSED,
        /** The process is frozen until another control node has taken over, and then runs beside it. */
        CONTROL_SUPERSEDED,
        CONTROL_LOST_WITH_ITS_DISK,
        CONTROL_SHUT_DOWN,
        POWER_CUT,
        RUN_CRASHES,
        DATABASE_AWAY,
        DISK_FULL,
        MIRROR_HANGS,
        FEED_MOVED,
        /** Every machine is replaced by one with another fingerprint. */
        MACHINES_REPLACED
    }

    final Map<Fault, Integer> counts = new EnumMap<>(Fault.class);
    private final SimWorld world;
    private int fullDisks;

    SimFaults(SimWorld world) {
        this.world = world;
    }

    int total() {
        return counts.values().stream().mapToInt(count -> count).sum();
    }

    /** Injects one of the faults. Single kills are the most frequent. */
    void injectAny() {
        int index = world.random.nextInt(Fault.values().length + 3);
        inject(index < Fault.values().length ? Fault.values()[index] : Fault.KILL);
    }

    void inject(Fault fault) {
        SimSlot slot = anySlot();
        SimJob job = world.jobs.get(world.random.nextInt(world.jobs.size()));
        if (!isPossible(fault)) {
            return;
        }
        counts.merge(fault, 1, Integer::sum);
        world.note(() -> "fault " + fault + " (" + slot.id + ", " + job.id + ")");
        List<Integer> alone = List.of(slot.id.slot());
        List<Integer> host = numbersOn(slot.id.node());
        SimNetwork network = world.network;
        long cutNs = world.random.nextInt(8000) * MS;
        switch (fault) {
            case KILL -> slot.kill();
            case TWO_KILLED -> List.of(slot, anySlot()).forEach(SimSlot::kill);
            case ALL_KILLED -> world.slots.forEach(SimSlot::kill);
            case HOST_KILLED -> host.forEach(number -> world.slots.get(number).kill());
            case HANG -> slot.pause(world.random.nextInt(12_000) * MS);
            case DEVICE_HANGS -> slot.ifWorking(worker -> worker.hangDevice(world.random.nextInt(10) == 0));
            case NOT_FINITE_ONCE -> slot.ifWorking(SimWorker::injectNanLoss);
            case PARTITION -> network.separate(alone, network.endsOtherThan(alone), cutNs);
            case ONE_WAY_CUT -> network.cut(alone, List.of(anySlot().id.slot()), cutNs);
            case HOST_CUT_OFF -> network.separate(host, network.endsOtherThan(host), cutNs);
            case HOST_CUT_OFF_ONE_WAY -> network.cut(host, network.endsOtherThan(host), cutNs);
            case EVERY_HOST_ALONE ->
                world.slots.stream()
                        .map(each -> numbersOn(each.id.node()))
                        .distinct()
                        .forEach(each -> network.separate(each, network.endsOtherThan(each), cutNs));
            case LINK_FLAPS ->
                List.of(0L, 2 * FLAP_NS)
                        .forEach(delayNs -> world.schedule(
                                delayNs, () -> network.separate(alone, network.endsOtherThan(alone), FLAP_NS)));
            case HOST_REMOVED -> {
                network.separate(host, network.endsOtherThan(host), cutNs);
                host.forEach(number -> world.slots.get(number).leaveClusterFor(cutNs));
            }
            case NODE_FOLDER_LOST ->
                host.forEach(number -> world.slots.get(number).loseNodeFolder());
            case CONTROL_KILLED -> world.control.kill();
            case CONTROL_PAUSED -> world.control.pause(world.random.nextInt(4000) * MS);
            case CONTROL_SUPERSEDED -> supersede(job, cutNs / 2);
            case CONTROL_LOST_WITH_ITS_DISK -> world.control.killAndLoseDisk();
            case CONTROL_SHUT_DOWN -> world.control.shutDown();
            case POWER_CUT -> world.control.cutPower();
            case RUN_CRASHES -> job.ifLaunched(SimLauncher.Launch::crash);
            case DATABASE_AWAY -> world.journal.goDown(world.random.nextInt(20_000) * MS);
            case DISK_FULL -> fillDisk(world.randomDelay(20_000));
            case MIRROR_HANGS -> world.mirrorHangsUntilNs = world.now() + world.random.nextInt(150_000) * MS;
            case FEED_MOVED -> job.ifLaunched(SimLauncher.Launch::moveFeed);
            case MACHINES_REPLACED -> {
                world.hardwareVersion++;
                world.slots.forEach(SimSlot::kill);
            }
        }
    }

    private boolean isPossible(Fault fault) {
        boolean allSound = !world.sharedDevice.exists()
                && world.jobs.stream()
                        .noneMatch(job -> job.corrupted || job.devices.hasWrongDevice() || job.devices.nanSlot >= 0);
        int earlier = counts.getOrDefault(fault, 0);
        return switch (fault) {
            // A wrong gradient would go unnoticed in a step that is skipped anyway.
            case NOT_FINITE_ONCE ->
                earlier < 2 && allSound && world.jobs.stream().allMatch(job -> job.reference.nonFiniteStep == 0);
            // Finding a hung device can take minutes of virtual time, and the timeout doubles after each.
            case DEVICE_HANGS -> earlier == 0 && world.random.nextInt(3) == 0;
            // A faulty device stays alive, so its machine is not replaced.
            case MACHINES_REPLACED -> earlier < 2 && allSound && world.random.nextInt(3) == 0;
            case CONTROL_SUPERSEDED -> world.control.canBeSuperseded();
            default -> true;
        };
    }

    /** Every second process wakes while its successor opens the journal. A request waits in its mailbox, so it tries to write. */
    private void supersede(SimJob job, long takeoverNs) {
        long frozenNs = world.random.nextInt(world.random.nextBoolean() ? 5 : 4000) * MS;
        world.control.supersede(takeoverNs, frozenNs, world.random.nextInt(8000) * MS);
        world.user.setPriority(job, world.random.nextInt(4));
    }

    void fillDisk(long durationNs) {
        fullDisks++;
        world.diskFull = true;
        world.schedule(durationNs, () -> {
            world.diskFull = --fullDisks > 0;
            world.note(() -> world.diskFull ? "the disk stays full" : "the disk has space");
        });
    }

    private SimSlot anySlot() {
        return world.slots.get(world.random.nextInt(world.slots.size()));
    }

    private List<Integer> numbersOn(String host) {
        return world.slots.stream()
                .filter(slot -> slot.id.node().equals(host))
                .map(slot -> slot.id.slot())
                .toList();
    }
}
