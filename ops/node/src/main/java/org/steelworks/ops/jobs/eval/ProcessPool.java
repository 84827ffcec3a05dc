package org.steelworks.ops.jobs.eval;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.jobs.eval.EvalProtocol.Order;
import org.steelworks.ops.jobs.eval.EvalProtocol.Report;
import org.steelworks.ops.run.files.RunObservation;

/**
 * Tracks one job's processes and the nodes that can host them. Each node starts one process at a time, so that
 * processes spread over all nodes. A node that refuses is retried after a backoff. Not thread-safe.
 */
final class ProcessPool {
    private static final long RESEND_INTERVAL_NS = Duration.ofSeconds(5).toNanos();
    private static final long BUSY_BACKOFF_NS = Duration.ofSeconds(5).toNanos();
    private static final long UNFIT_BACKOFF_NS = Duration.ofSeconds(20).toNanos();

    /** A process on a host. Its name is never reused. */
    static final class RemoteProcess {
        private final String name;
        private final ActorRef<Order> host;
        private final ActorRef<Report> listener;
        private final List<Integer> slots;
        private boolean ready;
        private String recipe = "";
        private long lastSentNs;

        private RemoteProcess(String name, ActorRef<Order> host, ActorRef<Report> listener, List<Integer> slots) {
            this.slots = slots;
            this.name = name;
            this.host = host;
            this.listener = listener;
        }

        String name() {
            return name;
        }

        /** The actor that receives this process's reports. Stopping the actor kills the process. */
        ActorRef<Report> listener() {
            return listener;
        }

        /** Whether the process has finished loading. */
        boolean ready() {
            return ready;
        }

        /** The address of its node, for display. */
        String node() {
            Address address = host.path().address();
            return address.hasGlobalScope()
                    ? address.hostPort().replaceFirst("^.*@", "")
                    : RunObservation.JobNotice.LOCAL_NODE;
        }
    }

    private final String namePrefix;
    private final Supplier<String> recipe;

    private final boolean confined;
    private final Supplier<ActorRef<Report>> listenerFactory;
    private final Map<String, RemoteProcess> processes = new LinkedHashMap<>();
    private final Map<ActorRef<Order>, String> refusals = new HashMap<>();
    private final Map<ActorRef<Order>, Long> backoffUntilNs = new HashMap<>();
    private Map<ActorRef<Order>, List<Integer>> hosts = Map.of();
    private int startedCount;
    private int maxProcesses;
    private boolean exclusive;

    /**
     * @param namePrefix the prefix of process names
     * @param recipe supplies the job's current recipe
     * @param maxProcesses the maximum number of concurrent processes
     * @param listenerFactory spawns an actor that receives one process's reports
     * @param confined see {@link Order#confined}
     */
    ProcessPool(
            String namePrefix,
            Supplier<String> recipe,
            int maxProcesses,
            Supplier<ActorRef<Report>> listenerFactory,
            boolean confined) {
        this.confined = confined;
        this.namePrefix = namePrefix;
        this.recipe = recipe;
        this.maxProcesses = maxProcesses;
        this.listenerFactory = listenerFactory;
    }

    /** Returns the job in a process's name, which continues with the fence, the pool's number and its own. */
    static String jobOf(String process) {
        return process.replaceFirst("(-\\d+){3}$", "");
    }

    /** Confines the pool to the workers that the scheduler has granted, and returns the processes beyond them. */
    List<RemoteProcess> limitToGrant(int workers) {
        maxProcesses = workers;
        exclusive = true;
        return processes.values().stream().skip(workers).toList();
    }

    /** Updates the usable hosts, each with its {@link Order#slots}. */
    void hosts(Map<ActorRef<Order>, List<Integer>> usable) {
        hosts = usable;
        refusals.keySet().retainAll(usable.keySet());
        backoffUntilNs.keySet().retainAll(usable.keySet());
    }

    /** Returns the processes on a host. */
    List<RemoteProcess> processesOn(ActorRef<Order> host) {
        return processes.values().stream()
                .filter(process -> process.host.equals(host))
                .toList();
    }

    /** Returns the named process, or null if it was removed. */
    RemoteProcess find(String name) {
        return processes.get(name);
    }

    Collection<RemoteProcess> all() {
        return List.copyOf(processes.values());
    }

    void ready(RemoteProcess process) {
        process.ready = true;
        refusals.remove(process.host);
    }

    /** Assigns a slice to a process. */
    void sendSlice(RemoteProcess process, SampleTracker.Slice slice) {
        process.lastSentNs = System.nanoTime();
        process.host.tell(new Order(
                process.name,
                "",
                slice.task(),
                slice.from(),
                slice.to(),
                process.listener,
                confined,
                exclusive,
                List.of()));
    }

    /** Periodically resends each process's work request, because the request or its replies may have been lost. */
    void resendOrders(long nowNs, Function<RemoteProcess, Optional<SampleTracker.Slice>> outstanding) {
        for (RemoteProcess process : processes.values()) {
            if (nowNs - process.lastSentNs >= RESEND_INTERVAL_NS) {
                if (process.ready) {
                    outstanding.apply(process).ifPresent(slice -> sendSlice(process, slice));
                } else {
                    start(process);
                }
            }
        }
    }

    private void start(RemoteProcess process) {
        process.lastSentNs = System.nanoTime();
        process.recipe = recipe.get();
        process.host.tell(new Order(
                process.name, process.recipe, "", 0, 0, process.listener, confined, exclusive, process.slots));
    }

    /** Whether the recipe has changed since the process started, because a path in it has moved. */
    boolean hasStaleRecipe(RemoteProcess process) {
        return !process.recipe.equals(recipe.get());
    }

    /**
     * Starts more processes while there is capacity and work.
     *
     * @param unassignedSlices the number of unassigned slices
     * @return the hosts of the new processes
     */
    List<ActorRef<Order>> grow(long nowNs, int unassignedSlices) {
        List<ActorRef<Order>> usedHosts = new ArrayList<>();
        long loading =
                processes.values().stream().filter(process -> !process.ready).count();
        for (ActorRef<Order> host : hosts.keySet()) {
            boolean available = nowNs - backoffUntilNs.getOrDefault(host, nowNs) >= 0
                    && processes.values().stream().noneMatch(process -> !process.ready && process.host.equals(host));
            if (available && processes.size() < maxProcesses && loading < unassignedSlices) {
                RemoteProcess process = new RemoteProcess(
                        namePrefix + "-" + ++startedCount, host, listenerFactory.get(), hosts.get(host));
                processes.put(process.name, process);
                start(process);
                loading++;
                usedHosts.add(host);
            }
        }
        return usedHosts;
    }

    void remove(RemoteProcess process) {
        processes.remove(process.name);
    }

    /** Removes a process whose node has no free slot, and backs off from that node. */
    void onBusy(RemoteProcess process) {
        remove(process);
        backoffUntilNs.put(process.host, System.nanoTime() + BUSY_BACKOFF_NS);
    }

    /** Removes a process that its node cannot run, and backs off. Returns whether the reason is new for that node. */
    boolean onRefused(RemoteProcess process, String reason) {
        remove(process);
        backoffUntilNs.put(process.host, System.nanoTime() + UNFIT_BACKOFF_NS);
        return !reason.equals(refusals.put(process.host, reason));
    }

    /** The reason of each node that refused a process. */
    Collection<String> refusals() {
        return List.copyOf(refusals.values());
    }

    /** Whether every reachable node has refused for a reason other than being busy. */
    boolean allHostsRefused() {
        return processes.isEmpty() && refusals.keySet().containsAll(hosts.keySet());
    }

    /**
     * Returns the reason why the job waits, or {@code Reason.NONE} if it has a process.
     *
     * @param noCapacityReason the reason to return if nodes exist but none runs a process
     */
    Reason waitReason(Reason noCapacityReason) {
        if (!processes.isEmpty()) {
            return Reason.NONE;
        }
        if (maxProcesses == 0) {
            return ReasonCode.WAITS_FOR_GRANT.of();
        }
        return hosts.isEmpty() ? ReasonCode.NO_WORKER_NODE.of() : noCapacityReason;
    }
}
