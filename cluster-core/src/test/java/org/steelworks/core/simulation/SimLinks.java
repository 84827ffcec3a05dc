package org.steelworks.core.simulation;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.core.generation.Machines;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.step.Item;
import org.steelworks.core.step.ItemKind;

/**
 * The bandwidth of the hosts' links. Items between two hosts queue up, and each pair of hosts has an equal share of a
 * link. Items take no time until a schedule calls {@link #limit}.
 */
public final class SimLinks {
    /** The size of every item. */
    static final long BYTES = 4_000_000;

    static final double USUAL_BITS = 1e10;

    /** A transfer advances in parts, so that it notices a change of the rate. */
    private static final long PART_NS = 250 * SimWorld.MS;

    /** The machines that were reported, each with the first such notice. */
    final Map<String, RunNotice> reported = new TreeMap<>();

    /** The times at which a run stopped to continue without a machine. */
    final List<Long> removalsNs = new ArrayList<>();

    private record Transfer(SimWorker from, SimWorker to, long generation, int sender, Item item) {
        boolean isCurrent() {
            return from.isAlive()
                    && to.isAlive()
                    && from.machine().generation() == generation
                    && to.machine().generation() == generation;
        }
    }

    private final SimWorld world;
    private final Map<String, Double> bitsByHost = new HashMap<>();
    private final Map<String, Map<Transfer, Runnable>> queues = new HashMap<>();

    SimLinks(SimWorld world) {
        this.world = world;
    }

    /** Sets the bits per second of a host, in both directions. */
    void limit(String host, double bits) {
        world.note(() -> "the link of " + host + " carries " + bits / 1e6 + " Mbit/s");
        bitsByHost.put(host, bits);
    }

    public boolean wasLimited(String host) {
        return bitsByHost.containsKey(host);
    }

    /** Runs the action once the item has crossed the link. An item that is under way is not sent again. */
    void carry(SimWorker from, SimWorker to, Item item, Runnable arrive) {
        if (bitsByHost.isEmpty() || from.host().equals(to.host())) {
            arrive.run();
            return;
        }
        Map<Transfer, Runnable> queue =
                queues.computeIfAbsent(from.host() + " " + to.host(), pair -> new LinkedHashMap<>());
        Transfer transfer = new Transfer(
                from, to, from.machine().generation(), from.machine().index(), item);
        if (queue.putIfAbsent(transfer, arrive) == null && queue.size() == 1) {
            startNext(queue);
        }
    }

    private void startNext(Map<Transfer, Runnable> queue) {
        queue.keySet().removeIf(transfer -> !transfer.isCurrent());
        queue.keySet().stream()
                .min(Comparator.comparing(transfer -> transfer.item.kind() == ItemKind.STATE))
                .ifPresent(next -> {
                    if (next.item.kind() != ItemKind.STATE) {
                        next.to.inflows.onStarted(next, world.now());
                    }
                    advance(queue, next, 8.0 * BYTES);
                });
    }

    private void advance(Map<Transfer, Runnable> queue, Transfer transfer, double bits) {
        if (!transfer.isCurrent()) {
            startNext(queue);
            return;
        }
        Machines machines =
                Machines.of(transfer.to.machine().plan().generation().members());
        if (bits < 1) {
            transfer.to.inflows.onArrived(transfer, machines.of(transfer.sender), BYTES, world.now());
            queue.remove(transfer).run();
            startNext(queue);
            return;
        }
        double bitsPerNs = Math.min(bitsOf(transfer.from), bitsOf(transfer.to)) / 1e9 / (machines.count() - 1);
        long ns = Math.min(PART_NS, (long) Math.ceil(bits / bitsPerNs));
        transfer.to.onBytesArrived();
        world.countIf(ns == PART_NS, Situation.ITEM_ON_A_SLOW_LINK);
        world.schedule(ns, () -> advance(queue, transfer, bits - ns * bitsPerNs));
    }

    private double bitsOf(SimWorker worker) {
        return bitsByHost.getOrDefault(worker.host(), USUAL_BITS);
    }

    void onEvent(RunNotice notice) {
        if (notice.type() == RunNotice.Type.LINK_SLOW) {
            reported.putIfAbsent(notice.worker(), notice);
        } else if (notice.type() == RunNotice.Type.LOST && notice.cause().is(ReasonCode.SLOW_LINK_REMOVED)) {
            // The workers of a machine leave within moments of each other, and no rest is shorter than this.
            if (removalsNs.isEmpty() || world.now() - removalsNs.get(removalsNs.size() - 1) > 30_000 * SimWorld.MS) {
                removalsNs.add(world.now());
            }
        }
    }
}
