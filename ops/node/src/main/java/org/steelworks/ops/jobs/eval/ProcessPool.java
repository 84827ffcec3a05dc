package org.steelworks.ops.jobs.eval;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.dispatch.WorkDispatcher;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.jobs.eval.EvalProtocol.Order;
import org.steelworks.ops.jobs.eval.EvalProtocol.Report;
import org.steelworks.ops.run.files.RunObservation;

/**
 * One job's processes, and the orders that it sends to their hosts. Each process is an attempt of a {@link
 * WorkDispatcher}. A node loads one process at a time, so that processes spread over all nodes. A pool is used on its
 * job's thread.
 */
final class ProcessPool {
    /**
     * The job fails if more processes than this exit in a row without an answer, since the work is then the likely
     * cause.
     */
    private static final int MAX_CONSECUTIVE_LOSSES = 8;

    /** All losses count against this one unit, whichever slices the processes had. */
    private static final int WHOLE_JOB = 0;

    private static final WorkDispatcher.Policy POLICY =
            new WorkDispatcher.Policy(MAX_CONSECUTIVE_LOSSES + 1, Duration.ofSeconds(5), Duration.ofSeconds(20));
    private static final long RESEND_INTERVAL_NS = Duration.ofSeconds(5).toNanos();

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

        ActorRef<Order> host() {
            return host;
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

    private final WorkDispatcher<ActorRef<Order>, RemoteProcess> dispatcher;
    private final Supplier<String> recipe;
    private final boolean confined;
    private final Supplier<ActorRef<Report>> listenerFactory;
    private Map<ActorRef<Order>, List<Integer>> slotsByHost = Map.of();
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
        this.dispatcher = new WorkDispatcher<>(namePrefix, POLICY, 1);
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
        return all().stream().skip(workers).toList();
    }

    /** Updates the usable hosts, each with its {@link Order#slots}. */
    void hosts(Map<ActorRef<Order>, List<Integer>> usable) {
        slotsByHost = usable;
        dispatcher.listNodes(usable.keySet());
    }

    /** Returns the processes on a host. */
    List<RemoteProcess> processesOn(ActorRef<Order> host) {
        return dispatcher.runningOn(host);
    }

    /** Returns the named process, or null if it was removed. */
    RemoteProcess find(String name) {
        return dispatcher.find(name).orElse(null);
    }

    List<RemoteProcess> all() {
        return dispatcher.running();
    }

    void ready(RemoteProcess process) {
        process.ready = true;
        dispatcher.exemptFromLimit(process.name);
        dispatcher.forgetRefusal(process.host);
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
        for (RemoteProcess process : all()) {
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
     * @return the new processes
     */
    List<RemoteProcess> grow(int unassignedSlices) {
        int loading = (int) all().stream().filter(process -> !process.ready).count();
        List<RemoteProcess> added = dispatcher.assign(
                Math.min(maxProcesses - all().size(), unassignedSlices - loading),
                (name, host) -> new RemoteProcess(name, host, listenerFactory.get(), slotsByHost.get(host)));
        added.forEach(this::start);
        return added;
    }

    void remove(RemoteProcess process) {
        dispatcher.remove(process.name);
    }

    /** Removes a process whose node has no free slot, and returns the time after which to {@link #resume} the node. */
    Duration onBusy(RemoteProcess process) {
        remove(process);
        return dispatcher.onBusy(process.host);
    }

    /** Removes a process that its node cannot run, and pauses the node. */
    WorkDispatcher.Refusal onRefused(RemoteProcess process, String reason) {
        remove(process);
        return dispatcher.onRefused(process.host, reason);
    }

    void resume(ActorRef<Order> host) {
        dispatcher.resume(host);
    }

    /** Counts a process that ended without an answer. */
    WorkDispatcher.Failures countLoss() {
        return dispatcher.countFailure(WHOLE_JOB);
    }

    void forgetLosses() {
        dispatcher.forgetFailures();
    }

    /** The reason of each node that refused a process. */
    Collection<String> refusals() {
        return dispatcher.refusals().values();
    }

    /** Whether every reachable node has refused for a reason other than being busy. */
    boolean allHostsRefused() {
        return dispatcher.isRefusedEverywhere();
    }

    /**
     * Returns the reason why the job waits, or {@code Reason.NONE} if it has a process.
     *
     * @param noCapacityReason the reason to return if nodes exist but none runs a process
     */
    Reason waitReason(Reason noCapacityReason) {
        if (!all().isEmpty()) {
            return Reason.NONE;
        }
        if (maxProcesses == 0) {
            return ReasonCode.WAITS_FOR_GRANT.of();
        }
        return slotsByHost.isEmpty() ? ReasonCode.NO_WORKER_NODE.of() : noCapacityReason;
    }
}
