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
    private final Deque<Integer> waiting = new ArrayDeque<>();
    private final Map<Integer, Integer> failures = new HashMap<>();
    private final Map<String, Deal> working = new LinkedHashMap<>();
    /** The number of running units on each node that accepts work. */
    private final Map<String, Integer> open = new TreeMap<>();

    /** Reduced concurrency limits for nodes that have refused work. */
    private final Map<String, Integer> limits = new HashMap<>();

    private int perPlace;
    private int resting;
    private long attempts;

    /**
     * The assignment of a unit to a node.
     *
     * @param attempt an ID that is unique across all attempts and units
     */
    public record Deal(int unit, String place, String attempt) {}

    /**
     * @param owner the prefix of attempt IDs, which must be unique among the plan's trackers
     * @param units the units to process, in starting order
     * @param perPlace the maximum number of concurrent units per node
     */
    public UnitTracker(String owner, Collection<Integer> units, int perPlace) {
        this.owner = owner;
        this.perPlace = perPlace;
        waiting.addAll(units);
    }

    /** Starts another round of work after {@link #isAllDone}. The nodes stay open, and attempt IDs remain unique. */
    public void next(Collection<Integer> units, int unitsPerPlace) {
        perPlace = unitsPerPlace;
        failures.clear();
        limits.clear();
        waiting.addAll(units);
    }

    /**
     * Limits a node to its current number of units. Each unit that it finishes raises the limit by one.
     *
     * @return false if the node has no units, in which case its limit is one
     */
    public boolean full(String place) {
        int units = inWork(place);
        limits.put(place, Math.max(1, units));
        return units > 0;
    }

    /** Starts assigning units to the node. */
    public void open(String place) {
        open.putIfAbsent(place, inWork(place));
    }

    /** Stops assigning units to the node. It keeps its running units until they finish, fail or are returned. */
    public void close(String place) {
        open.remove(place);
    }

    private int inWork(String place) {
        return (int) working.values().stream()
                .filter(deal -> deal.place().equals(place))
                .count();
    }

    /** Assigns queued units to nodes with free capacity, least busy first, and marks them as running. */
    public List<Deal> deal() {
        List<Deal> deals = new ArrayList<>();
        while (!waiting.isEmpty()) {
            String place = open.entrySet().stream()
                    .filter(entry -> entry.getValue() < limits.getOrDefault(entry.getKey(), perPlace))
                    .min(Map.Entry.comparingByValue(Comparator.naturalOrder()))
                    .map(Map.Entry::getKey)
                    .orElse(null);
            if (place == null) {
                break;
            }
            attempts++;
            Deal deal = new Deal(waiting.removeFirst(), place, owner + "-" + attempts);
            working.put(deal.attempt(), deal);
            open.merge(place, 1, Integer::sum);
            deals.add(deal);
        }
        return deals;
    }

    /** Records a successful attempt. Returns its unit, or empty if the attempt is not running. */
    public OptionalInt done(String attempt) {
        limits.computeIfPresent(place(attempt), (place, limit) -> Math.min(perPlace, limit + 1));
        return end(attempt);
    }

    /**
     * Records a failed attempt. Its unit is not retried until {@link #again} is called.
     *
     * @return the unit's failure count, or empty if the attempt is not running
     */
    public OptionalInt failed(String attempt) {
        OptionalInt unit = end(attempt);
        if (unit.isEmpty()) {
            return unit;
        }
        resting++;
        return OptionalInt.of(failures.merge(unit.getAsInt(), 1, Integer::sum));
    }

    /** Ends an attempt without counting a failure, and puts its unit at the front of the queue. */
    public OptionalInt returned(String attempt) {
        OptionalInt unit = end(attempt);
        unit.ifPresent(waiting::addFirst);
        return unit;
    }

    /** Requeues a failed unit after its backoff. */
    public void again(int unit) {
        resting--;
        waiting.addLast(unit);
    }

    private OptionalInt end(String attempt) {
        Deal deal = working.remove(attempt);
        if (deal == null) {
            return OptionalInt.empty();
        }
        open.computeIfPresent(deal.place(), (place, units) -> units - 1);
        return OptionalInt.of(deal.unit());
    }

    /** The unit of a running attempt. */
    public OptionalInt unit(String attempt) {
        Deal deal = working.get(attempt);
        return deal == null ? OptionalInt.empty() : OptionalInt.of(deal.unit());
    }

    /** The node of a running attempt, or null. */
    public String place(String attempt) {
        Deal deal = working.get(attempt);
        return deal == null ? null : deal.place();
    }

    /** The IDs of the running attempts. */
    public List<String> working() {
        return List.copyOf(working.keySet());
    }

    /** The number of nodes with running units. */
    public long busyPlaces() {
        return working.values().stream().map(Deal::place).distinct().count();
    }

    /** Whether units are queued but no node accepts work. */
    public boolean isHeldUp() {
        return !waiting.isEmpty() && open.isEmpty();
    }

    /** Whether every unit is done. */
    public boolean isAllDone() {
        return waiting.isEmpty() && working.isEmpty() && resting == 0;
    }
}
