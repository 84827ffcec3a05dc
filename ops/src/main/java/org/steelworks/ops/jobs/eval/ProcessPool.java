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
 * The processes of one job, and the nodes that can have them. One after another is started on each node, so that they
 * spread over all; a node that refused is asked again after a while. Not thread-safe.
 */
final class ProcessPool {
    private static final long REPEAT_NS = Duration.ofSeconds(5).toNanos();
    private static final long BUSY_NS = Duration.ofSeconds(5).toNanos();
    private static final long UNFIT_NS = Duration.ofSeconds(20).toNanos();

    /** A process, by a name that no other ever had. */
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

        /** Hears what is told of it; the process ends with this actor. */
        ActorRef<Report> ear() {
            return ear;
        }

        /** Whether it has what it needs. */
        boolean ready() {
            return ready;
        }

        /** The address of its node, for people. */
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
     * @param names what names of processes begin with
     * @param recipe of the job, as it is now
     * @param most processes at a time
     * @param ears makes an actor that hears of one process
     * @param confined see {@link Order#confined}
     */
    ProcessPool(String names, Supplier<String> recipe, int most, Supplier<ActorRef<Report>> ears, boolean confined) {
        this.confined = confined;
        this.names = names;
        this.recipe = recipe;
        this.most = most;
        this.ears = ears;
    }

    /** Nodes that can be reached now. */
    void hosts(Set<ActorRef<Order>> reachable) {
        hosts = reachable;
        refusals.keySet().retainAll(reachable);
        closedUntilNs.keySet().retainAll(reachable);
    }

    /** The processes of a node that left the cluster. */
    List<One> gone(ActorRef<Order> host) {
        return crew.values().stream().filter(one -> one.host.equals(host)).toList();
    }

    /** The process, or null where it is none any more. */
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

    /** Has a process answer a slice. */
    void order(One one, SampleTracker.Slice slice) {
        one.toldNs = System.nanoTime();
        one.host.tell(new Order(one.name, "", slice.task(), slice.from(), slice.to(), one.ear, confined));
    }

    /** Tells processes again what they are to do, now and then: it, or their answers, may have been lost. */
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

    /** Whether the recipe is another one since the process was started: what it names has moved. */
    boolean outdated(One one) {
        return !one.recipe.equals(recipe.get());
    }

    /**
     * Starts more processes where there is room and work.
     *
     * @param slices that wait for one
     * @return their nodes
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

    /** The node has no room for it. */
    void busy(One one) {
        drop(one);
        closedUntilNs.put(one.host, System.nanoTime() + BUSY_NS);
    }

    /** The node cannot have it; whether that is news. */
    boolean refused(One one, String reason) {
        drop(one);
        closedUntilNs.put(one.host, System.nanoTime() + UNFIT_NS);
        return !reason.equals(refusals.put(one.host, reason));
    }

    /** Why nodes cannot have a process, one sentence for each. */
    Collection<String> refusals() {
        return List.copyOf(refusals.values());
    }

    /** Whether no node there is can have a process, for another reason than want of room. */
    boolean allRefuse() {
        return crew.isEmpty() && refusals.keySet().containsAll(hosts);
    }

    /**
     * Why nobody answers, a sentence; empty where somebody does or will.
     *
     * @param full the sentence where there are nodes
     */
    Reason obstacle(Reason full) {
        if (!crew.isEmpty()) {
            return Reason.NONE;
        }
        return hosts.isEmpty() ? ReasonCode.NO_WORKER_NODE.of() : full;
    }
}
