package org.steelworks.data.read.unit;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;

/**
 * Assigns units to nodes and counts their failures. It uses no clock, messages or files.
 *
 * <p>An unfinished unit is queued, is backing off before a retry, or is running in exactly one attempt. Reports about
 * any other attempt are ignored. Not thread-safe.
 */
public final class UnitTracker {
    private final String owner;
    private final Deque<Integer> queuedUnits = new ArrayDeque<>();
    private final Map<Integer, Integer> failures = new HashMap<>();
    private final Map<String, Assignment> runningAttempts = new LinkedHashMap<>();
    /** The number of running units on each node that accepts work. */
    private final Map<String, Integer> open = new TreeMap<>();

    /** Reduced concurrency limits for nodes that have refused work. */
    private final Map<String, Integer> limits = new HashMap<>();

    private int maxPerNode;
    private int backingOff;
    private long attempts;

    /**
     * The assignment of a unit to a node.
     *
     * @param attempt an ID that is unique across all attempts and units
     */
    public record Assignment(int unit, String node, String attempt) {}

    /**
     * @param owner the prefix of attempt IDs, which must be unique among the plan's trackers
     * @param units the units to process, in starting order
     * @param maxPerNode the maximum number of concurrent units per node
     */
    public UnitTracker(String owner, Collection<Integer> units, int maxPerNode) {
        this.owner = owner;
        this.maxPerNode = maxPerNode;
        queuedUnits.addAll(units);
    }

    /**
     * Queues another round of work after {@link #isAllDone}. The nodes stay available, and attempt IDs remain unique.
     */
    public void startRound(Collection<Integer> units, int unitsPerNode) {
        maxPerNode = unitsPerNode;
        failures.clear();
        limits.clear();
        queuedUnits.addAll(units);
    }

    /**
     * Limits a node to its current number of units. Each unit that it finishes raises the limit by one.
     *
     * @return false if the node has no units, in which case its limit is one
     */
    public boolean markFull(String node) {
        int units = runningOn(node);
        limits.put(node, Math.max(1, units));
        return units > 0;
    }

    /** Starts assigning units to the node. */
    public void open(String node) {
        open.putIfAbsent(node, runningOn(node));
    }

    /** Stops assigning units to the node. It keeps its running units until they finish, fail or are returned. */
    public void close(String node) {
        open.remove(node);
    }

    private int runningOn(String node) {
        return (int) runningAttempts.values().stream()
                .filter(assignment -> assignment.node().equals(node))
                .count();
    }

    /** Assigns queued units to nodes with free capacity, least busy first, and marks them as running. */
    public List<Assignment> assign() {
        List<Assignment> assignments = new ArrayList<>();
        while (!queuedUnits.isEmpty()) {
            String node = open.entrySet().stream()
                    .filter(entry -> entry.getValue() < limits.getOrDefault(entry.getKey(), maxPerNode))
                    .min(Map.Entry.comparingByValue(Comparator.naturalOrder()))
                    .map(Map.Entry::getKey)
                    .orElse(null);
            if (node == null) {
                break;
            }
            attempts++;
            Assignment assignment = new Assignment(queuedUnits.removeFirst(), node, owner + "-" + attempts);
            runningAttempts.put(assignment.attempt(), assignment);
            open.merge(node, 1, Integer::sum);
            assignments.add(assignment);
        }
        return assignments;
    }

    /** Records a successful attempt. Returns its unit, or empty if the attempt is not running. */
    public OptionalInt markDone(String attempt) {
        limits.computeIfPresent(node(attempt), (node, limit) -> Math.min(maxPerNode, limit + 1));
        return endAttempt(attempt);
    }

    /**
     * Records a failed attempt. Its unit is not retried until {@link #retry} is called.
     *
     * @return the unit's failure count, or empty if the attempt is not running
     */
    public OptionalInt markFailed(String attempt) {
        OptionalInt unit = endAttempt(attempt);
        if (unit.isEmpty()) {
            return unit;
        }
        backingOff++;
        return OptionalInt.of(failures.merge(unit.getAsInt(), 1, Integer::sum));
    }

    /** Ends an attempt without counting a failure, and puts its unit at the front of the queue. */
    public OptionalInt requeue(String attempt) {
        OptionalInt unit = endAttempt(attempt);
        unit.ifPresent(queuedUnits::addFirst);
        return unit;
    }

    /** Requeues a failed unit after its backoff. */
    public void retry(int unit) {
        backingOff--;
        queuedUnits.addLast(unit);
    }

    private OptionalInt endAttempt(String attempt) {
        Assignment assignment = runningAttempts.remove(attempt);
        if (assignment == null) {
            return OptionalInt.empty();
        }
        open.computeIfPresent(assignment.node(), (node, units) -> units - 1);
        return OptionalInt.of(assignment.unit());
    }

    /** The unit of a running attempt. */
    public OptionalInt unit(String attempt) {
        Assignment assignment = runningAttempts.get(attempt);
        return assignment == null ? OptionalInt.empty() : OptionalInt.of(assignment.unit());
    }

    /** The node of a running attempt, or null. */
    public String node(String attempt) {
        Assignment assignment = runningAttempts.get(attempt);
        return assignment == null ? null : assignment.node();
    }

    /** The IDs of the running attempts. */
    public List<String> runningAttempts() {
        return List.copyOf(runningAttempts.keySet());
    }

    /** The number of nodes with running units. */
    public long busyNodes() {
        return runningAttempts.values().stream()
                .map(Assignment::node)
                .distinct()
                .count();
    }

    /** Whether units are queued but no node accepts work. */
    public boolean isBlocked() {
        return !queuedUnits.isEmpty() && open.isEmpty();
    }

    /** Whether every unit is done. */
    public boolean isAllDone() {
        return queuedUnits.isEmpty() && runningAttempts.isEmpty() && backingOff == 0;
    }
}
