package org.steelworks.core.simulation;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;

/** A simulated run on many machines. It suffers each kind of fault once, in an order that the seed chooses. */
final class SimFleet {
    private static final int MIN_PARTITIONED_MACHINES = 11;
    /** Leaves enough steps for the last fault, although several steps may be recorded at once. */
    private static final int STEPS = 2 * Fault.values().length + 2;

    record Size(int machines, int workersPerMachine, int buckets) {}

    /** Every worker is the relay of some buckets, so each fault of a worker hits a relay. */
    enum Fault {
        WORKER_KILLED,
        WORKER_FROZEN,
        MACHINES_KILLED,
        PARTITION,
        ROUTER_INTERRUPTED,
        MACHINE_JOINS
    }

    final SimWorld world;
    /** The faults that have not been injected yet. */
    final Deque<Fault> pending;
    /** The slots of the workers that were killed, frozen or cut off. */
    final Set<Integer> harmedSlots = new HashSet<>();

    private final Size size;

    SimFleet(long seed, Size size) {
        this.size = size;
        this.world = SimSchedules.fleet(seed, size, STEPS, true);
        List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
        Collections.shuffle(faults, new Random(seed));
        this.pending = new ArrayDeque<>(faults);
        injectAfterNextStep();
    }

    private void injectAfterNextStep() {
        int recorded = world.job().ledger.size();
        world.when(
                () -> world.job().ledger.size() > recorded,
                () -> world.schedule(world.random.nextInt(200) * MS, () -> {
                    inject(pending.remove());
                    if (!pending.isEmpty()) {
                        injectAfterNextStep();
                    }
                }));
    }

    private void inject(Fault fault) {
        world.trace(fault::toString);
        int slot = world.random.nextInt(world.job().minWorkers);
        SimSlot worker = world.slots.get(slot);
        switch (fault) {
            case WORKER_KILLED -> harm(List.of(slot)).forEach(SimSlot::kill);
            case WORKER_FROZEN -> harm(List.of(slot)).get(0).pause(world.random.nextInt(12_000) * MS);
            case MACHINES_KILLED ->
                harm(slotsOfMachines(1 + world.random.nextInt(4))).forEach(SimSlot::kill);
            case PARTITION ->
                partition(slotsOfMachines(MIN_PARTITIONED_MACHINES + world.random.nextInt(size.machines() / 4)));
            case ROUTER_INTERRUPTED -> world.network.interruptRouter(worker.id.node(), world.random.nextInt(2000) * MS);
            case MACHINE_JOINS ->
                world.slots.subList(world.job().minWorkers, world.slots.size()).forEach(SimSlot::boot);
        }
    }

    /** Cuts the slots off from the coordinator and all other workers. */
    private void partition(List<Integer> minority) {
        harm(minority);
        List<Integer> others =
                new ArrayList<>(IntStream.range(-1, world.slots.size()).boxed().toList());
        others.removeAll(minority);
        world.network.separate(minority, others, world.random.nextInt(8000) * MS);
    }

    private List<SimSlot> harm(List<Integer> slots) {
        harmedSlots.addAll(slots);
        return slots.stream().map(world.slots::get).toList();
    }

    /** Returns the slots of random machines, other than the joining one. */
    private List<Integer> slotsOfMachines(int count) {
        int each = size.workersPerMachine();
        return world.random
                .ints(0, size.machines() - 1)
                .distinct()
                .limit(count)
                .flatMap(machine -> IntStream.range(machine * each, (machine + 1) * each))
                .boxed()
                .toList();
    }
}
