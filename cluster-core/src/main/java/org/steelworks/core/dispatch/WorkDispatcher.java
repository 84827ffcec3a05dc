package org.steelworks.core.dispatch;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * Assigns a job's attempts to nodes, pauses the nodes that cannot take one, and counts failures. An attempt is one
 * execution of a preprocessing unit, or one evaluation process. The job owns the work that waits, and acts on the
 * results. This class uses no clock, messages or files, and is not thread-safe.
 *
 * <p>An attempt's ID is never reused, so a late report finds no attempt. A node gets attempts only while it is listed,
 * not paused and below its limit. It keeps its running attempts in any case.
 *
 * @param <N> a node
 * @param <A> what the job knows about an attempt
 */
public final class WorkDispatcher<N, A> {
    /**
     * The limits of a kind of job.
     *
     * @param maxFailures the number of failures that ends the job
     * @param busyPause how long a node without free capacity gets no attempt
     * @param refusalPause how long a node that lacks what the work needs gets no attempt
     */
    public record Policy(int maxFailures, Duration busyPause, Duration refusalPause) {}

    /** The nodes that a new list added and removed. */
    public record Change<N>(List<N> added, List<N> removed) {}

    /** @param isNew whether the reason differs from the node's recorded refusal */
    public record Refusal(boolean isNew, Duration pause) {}

    /** @param isFinal whether the job must fail instead of trying again */
    public record Failures(int count, boolean isFinal) {}

    /** @param counts whether the attempt counts towards its node's limit */
    private record Running<N, A>(N node, A attempt, boolean counts) {}

    private final String idPrefix;
    private final Policy policy;
    private final Map<String, Running<N, A>> running = new LinkedHashMap<>();
    private final Set<N> paused = new HashSet<>();
    private final Map<N, String> refusals = new HashMap<>();
    /** The reduced limits of nodes that were full. */
    private final Map<N, Integer> limits = new HashMap<>();

    private final Map<Integer, Integer> failures = new HashMap<>();
    private Set<N> nodes = Set.of();
    private int maxPerNode;
    private long started;

    /** @param idPrefix the prefix of attempt IDs, which no other dispatcher may use */
    public WorkDispatcher(String idPrefix, Policy policy, int maxPerNode) {
        this.idPrefix = idPrefix;
        this.policy = policy;
        this.maxPerNode = maxPerNode;
    }

    /** Prepares for another kind of work. The nodes keep their pauses, but failures and reduced limits are dropped. */
    public void startRound(int attemptsPerNode) {
        maxPerNode = attemptsPerNode;
        limits.clear();
        forgetFailures();
    }

    // ---- nodes

    /** Lists the usable nodes in order of preference. Other nodes lose their pauses and refusals. */
    public Change<N> listNodes(Collection<N> usable) {
        Set<N> before = nodes;
        nodes = new LinkedHashSet<>(usable);
        paused.retainAll(nodes);
        refusals.keySet().retainAll(nodes);
        return new Change<>(
                nodes.stream().filter(node -> !before.contains(node)).toList(),
                before.stream().filter(node -> !nodes.contains(node)).toList());
    }

    /** Gives the node no attempts until {@link #resume} is called. */
    public void pause(N node) {
        paused.add(node);
    }

    public void resume(N node) {
        paused.remove(node);
    }

    /** Pauses a node without free capacity, and returns the time after which to resume it. */
    public Duration onBusy(N node) {
        pause(node);
        return policy.busyPause();
    }

    /** Pauses a node that cannot do the work, and records its reason until {@link #forgetRefusal} is called. */
    public Refusal onRefused(N node, String reason) {
        pause(node);
        return new Refusal(!reason.equals(refusals.put(node, reason)), policy.refusalPause());
    }

    public void forgetRefusal(N node) {
        refusals.remove(node);
    }

    public Map<N, String> refusals() {
        return Map.copyOf(refusals);
    }

    /**
     * Limits a node to its current number of attempts. Each attempt that it completes raises the limit by one.
     *
     * @return false if the node has no attempts, in which case its limit is one
     */
    public boolean markFull(N node) {
        int attempts = runningOn(node).size();
        limits.put(node, Math.max(1, attempts));
        return attempts > 0;
    }

    /** Whether nothing runs, and every listed node is paused. */
    public boolean isBlocked() {
        return running.isEmpty() && paused.containsAll(nodes);
    }

    /** Whether nothing runs, and every listed node has refused. */
    public boolean isRefusedEverywhere() {
        return running.isEmpty() && refusals.keySet().containsAll(nodes);
    }

    // ---- attempts

    /**
     * Assigns up to {@code wanted} new attempts, each to the least busy node that accepts one.
     *
     * @param create makes an attempt from its ID and its node
     */
    public List<A> assign(int wanted, BiFunction<String, N, A> create) {
        Map<N, Integer> load = new HashMap<>();
        running.values().stream().filter(Running::counts).forEach(each -> load.merge(each.node(), 1, Integer::sum));
        List<A> assigned = new ArrayList<>();
        while (assigned.size() < wanted) {
            Optional<N> chosen = nodes.stream()
                    .filter(node -> !paused.contains(node))
                    .filter(node -> load.getOrDefault(node, 0) < limits.getOrDefault(node, maxPerNode))
                    .min(Comparator.comparingInt(node -> load.getOrDefault(node, 0)));
            if (chosen.isEmpty()) {
                break;
            }
            started++;
            String id = idPrefix + "-" + started;
            A attempt = create.apply(id, chosen.get());
            running.put(id, new Running<>(chosen.get(), attempt, true));
            load.merge(chosen.get(), 1, Integer::sum);
            assigned.add(attempt);
        }
        return assigned;
    }

    /** Stops counting a running attempt towards its node's limit. */
    public void exemptFromLimit(String id) {
        running.computeIfPresent(id, (key, old) -> new Running<>(old.node(), old.attempt(), false));
    }

    /** Ends an attempt that has succeeded. */
    public void complete(String id) {
        Running<N, A> ended = running.remove(id);
        if (ended != null) {
            limits.computeIfPresent(ended.node(), (node, limit) -> Math.min(maxPerNode, limit + 1));
        }
    }

    /** Ends an attempt without a result. */
    public void remove(String id) {
        running.remove(id);
    }

    /** Returns the attempt with this ID, unless it has ended. */
    public Optional<A> find(String id) {
        return Optional.ofNullable(running.get(id)).map(Running::attempt);
    }

    /** The running attempts, oldest first. */
    public List<A> running() {
        return running.values().stream().map(Running::attempt).toList();
    }

    public List<A> runningOn(N node) {
        return running.values().stream()
                .filter(each -> each.node().equals(node))
                .map(Running::attempt)
                .toList();
    }

    /** The number of nodes with running attempts. */
    public int busyNodes() {
        return (int) running.values().stream().map(Running::node).distinct().count();
    }

    // ---- failures

    /** Counts a failure against a unit of the job. Each unit has its own count. */
    public Failures countFailure(int unit) {
        int count = failures.merge(unit, 1, Integer::sum);
        return new Failures(count, count >= policy.maxFailures());
    }

    public void forgetFailures() {
        failures.clear();
    }
}
