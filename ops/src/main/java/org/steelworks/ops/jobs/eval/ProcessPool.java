package org.steelworks.ops.jobs.eval;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.jobs.eval.EvalProtocol.Order;
import org.steelworks.ops.jobs.eval.EvalProtocol.Report;

/**
 * Tracks one job's processes and the nodes that can host them. Each node starts one process at a time, so that
 * processes spread over all nodes. A node that refuses is retried after a backoff. Not thread-safe.
 */
final class ProcessPool {
    private static final long REPEAT_NS = Duration.ofSeconds(5).toNanos();
    private static final long BUSY_NS = Duration.ofSeconds(5).toNanos();
    private static final long UNFIT_NS = Duration.ofSeconds(20).toNanos();

    /** A process on a host. Its name is never reused. */
    static final class One {
        private final String name;
        private final ActorRef<Order> host;
        private final ActorRef<Report> ear;
        private boolean ready;
        private String recipe = "";
        private long toldNs;

        private One(String name, ActorRef<Order> host, ActorRef<Report> ear) {
            this.name = name;
            this.host = host;
            this.ear = ear;
        }

        String name() {
            return name;
        }

        /** The actor that receives this process's reports. Stopping the actor kills the process. */
        ActorRef<Report> ear() {
            return ear;
        }

        /** Whether the process has finished loading. */
        boolean ready() {
            return ready;
        }

        /** The address of its node, for display. */
        String node() {
            Address address = host.path().address();
            return address.hasGlobalScope() ? address.hostPort().replaceFirst("^.*@", "") : "this node";
        }
    }

    private final String names;
    private final Supplier<String> recipe;
    private final int most;
    private final boolean confined;
    private final Supplier<ActorRef<Report>> ears;
    private final Map<String, One> crew = new LinkedHashMap<>();
    private final Map<ActorRef<Order>, String> refusals = new HashMap<>();
    private final Map<ActorRef<Order>, Long> closedUntilNs = new HashMap<>();
    private Set<ActorRef<Order>> hosts = Set.of();
    private int started;

    /**
     * @param names the prefix of process names
     * @param recipe supplies the job's current recipe
     * @param most the maximum number of concurrent processes
     * @param ears spawns an actor that receives one process's reports
     * @param confined see {@link Order#confined}
     */
    ProcessPool(String names, Supplier<String> recipe, int most, Supplier<ActorRef<Report>> ears, boolean confined) {
        this.confined = confined;
        this.names = names;
        this.recipe = recipe;
        this.most = most;
        this.ears = ears;
    }

    /** Updates the set of reachable hosts. */
    void hosts(Set<ActorRef<Order>> reachable) {
        hosts = reachable;
        refusals.keySet().retainAll(reachable);
        closedUntilNs.keySet().retainAll(reachable);
    }

    /** The processes of a node that left the cluster. */
    List<One> gone(ActorRef<Order> host) {
        return crew.values().stream().filter(one -> one.host.equals(host)).toList();
    }

    /** Returns the named process, or null if it was removed. */
    One find(String name) {
        return crew.get(name);
    }

    Collection<One> all() {
        return List.copyOf(crew.values());
    }

    void ready(One one) {
        one.ready = true;
        refusals.remove(one.host);
    }

    /** Assigns a slice to a process. */
    void order(One one, SampleTracker.Slice slice) {
        one.toldNs = System.nanoTime();
        one.host.tell(new Order(one.name, "", slice.task(), slice.from(), slice.to(), one.ear, confined));
    }

    /** Periodically resends each process's order, because the order or its answers may have been lost. */
    void repeat(long nowNs, Function<One, Optional<SampleTracker.Slice>> owed) {
        for (One one : crew.values()) {
            if (nowNs - one.toldNs >= REPEAT_NS) {
                if (one.ready) {
                    owed.apply(one).ifPresent(slice -> order(one, slice));
                } else {
                    start(one);
                }
            }
        }
    }

    private void start(One one) {
        one.toldNs = System.nanoTime();
        one.recipe = recipe.get();
        one.host.tell(new Order(one.name, one.recipe, "", 0, 0, one.ear, confined));
    }

    /** Whether the recipe has changed since the process started, because a path in it has moved. */
    boolean outdated(One one) {
        return !one.recipe.equals(recipe.get());
    }

    /**
     * Starts more processes while there is capacity and work.
     *
     * @param slices the number of unassigned slices
     * @return the hosts of the new processes
     */
    List<ActorRef<Order>> grow(long nowNs, int slices) {
        List<ActorRef<Order>> grown = new ArrayList<>();
        long loading = crew.values().stream().filter(one -> !one.ready).count();
        for (ActorRef<Order> host : hosts) {
            boolean open = nowNs - closedUntilNs.getOrDefault(host, nowNs) >= 0
                    && crew.values().stream().noneMatch(one -> !one.ready && one.host.equals(host));
            if (open && crew.size() < most && loading < slices) {
                One one = new One(names + "-" + ++started, host, ears.get());
                crew.put(one.name, one);
                start(one);
                loading++;
                grown.add(host);
            }
        }
        return grown;
    }

    void drop(One one) {
        crew.remove(one.name);
    }

    /** Removes a process whose node has no free slot, and backs off from that node. */
    void busy(One one) {
        drop(one);
        closedUntilNs.put(one.host, System.nanoTime() + BUSY_NS);
    }

    /** Removes a process that its node cannot run, and backs off. Returns whether the reason is new for that node. */
    boolean refused(One one, String reason) {
        drop(one);
        closedUntilNs.put(one.host, System.nanoTime() + UNFIT_NS);
        return !reason.equals(refusals.put(one.host, reason));
    }

    /** The reason of each node that refused a process. */
    Collection<String> refusals() {
        return List.copyOf(refusals.values());
    }

    /** Whether every reachable node has refused for a reason other than being busy. */
    boolean allRefuse() {
        return crew.isEmpty() && refusals.keySet().containsAll(hosts);
    }

    /**
     * Returns the reason why the job waits, or {@code Reason.NONE} if it has a process.
     *
     * @param full the reason to return if nodes exist but none runs a process
     */
    Reason obstacle(Reason full) {
        if (!crew.isEmpty()) {
            return Reason.NONE;
        }
        return hosts.isEmpty() ? ReasonCode.NO_WORKER_NODE.of() : full;
    }
}
