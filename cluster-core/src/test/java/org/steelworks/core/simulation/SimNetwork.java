package org.steelworks.core.simulation;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Links that drop, duplicate and delay messages. An end of a link is a slot's number, or {@link #CONTROL}. */
final class SimNetwork {
    static final int CONTROL = -1;

    record Link(int from, int to) {}

    double lossRate;
    double duplicateRate;

    private final SimWorld world;
    private final Map<Link, Long> controlBusyUntilNs = new HashMap<>();
    private final Map<Link, Long> cutUntilNs = new HashMap<>();
    private final Map<Integer, Long> troubledUntilNs = new HashMap<>();
    private final Map<String, Long> routerDownUntilNs = new HashMap<>();

    SimNetwork(SimWorld world) {
        this.world = world;
    }

    /** Sends a frame between workers. It may be dropped, duplicated, delayed or reordered. */
    void sendFrame(SimWorker from, SimWorker to, Runnable delivery) {
        if (isCut(from.id.slot(), to.id.slot())) {
            from.job.disturbance.extend(0);
            return;
        } else if (world.chance(lossRate)) {
            return;
        }
        world.schedule(frameDelay(), () -> to.runWhenUnpaused(delivery));
        if (world.chance(duplicateRate)) {
            world.schedule(frameDelay() + world.random.nextInt(100) * MS, () -> to.runWhenUnpaused(delivery));
        }
    }

    /** Sends a small frame to several workers. Between hosts it passes the routers of both. */
    void sendRouted(SimWorker from, List<SimWorker> recipients, Consumer<SimWorker> delivery) {
        for (SimWorker to : recipients) {
            if (from.host().equals(to.host()) || (isRouterUp(from) && isRouterUp(to))) {
                sendFrame(from, to, () -> delivery.accept(to));
            }
        }
    }

    private boolean isRouterUp(SimWorker worker) {
        return world.now() >= routerDownUntilNs.getOrDefault(worker.host(), 0L);
    }

    /** Drops everything that a host's router should forward, as when it reconnects to its media driver. */
    void interruptRouter(String host, long durationNs) {
        routerDownUntilNs.put(host, world.now() + durationNs);
    }

    private long frameDelay() {
        return world.random.nextInt((int) (50 / world.chanceFactor)) == 0
                ? world.random.nextInt(200) * MS
                : 100_000 + world.random.nextInt(3_000_000);
    }

    /** Sends a message between the control node and a slot. Delivery is at most once, and in order on each link. */
    void message(int from, int to, Runnable delivery) {
        if (isCut(from, to) || world.chance(lossRate)) {
            disturbSlotOf(from, to, 0);
            return;
        }
        long earliestNs = world.now() + 200_000 + world.random.nextInt(5_000_000);
        long atNs = controlBusyUntilNs.merge(new Link(from, to), earliestNs, (busyNs, ns) -> Math.max(busyNs + 1, ns));
        world.schedule(atNs - world.now(), delivery);
    }

    private boolean isCut(int from, int to) {
        return !cutUntilNs.isEmpty() && world.now() < cutUntilNs.getOrDefault(new Link(from, to), 0L);
    }

    /** Cuts the links from one group of ends to another. */
    void cut(List<Integer> from, List<Integer> to, long durationNs) {
        long untilNs = world.now() + durationNs;
        for (int sender : from) {
            for (int receiver : to) {
                cutUntilNs.merge(new Link(sender, receiver), untilNs, Math::max);
                troubledUntilNs.merge(sender, untilNs, Math::max);
                troubledUntilNs.merge(receiver, untilNs, Math::max);
                if (sender == CONTROL || receiver == CONTROL) {
                    disturbSlotOf(sender, receiver, durationNs);
                }
            }
        }
    }

    /** One end of the link must be the control node. */
    private void disturbSlotOf(int from, int to, long durationNs) {
        world.slots.get(from == CONTROL ? to : from).disturbFor(durationNs);
    }

    void separate(List<Integer> some, List<Integer> others, long durationNs) {
        cut(some, others, durationNs);
        cut(others, some, durationNs);
    }

    /** Returns the control node and all slots, except these. */
    List<Integer> endsOtherThan(List<Integer> ends) {
        return IntStream.range(CONTROL, world.slots.size())
                .boxed()
                .filter(end -> !ends.contains(end))
                .toList();
    }

    /** Whether none of a slot's links was cut in the last {@code ns} nanoseconds. */
    boolean isReachableFor(int slot, long ns) {
        return world.now() - troubledUntilNs.getOrDefault(slot, Long.MIN_VALUE / 2) > ns;
    }
}
