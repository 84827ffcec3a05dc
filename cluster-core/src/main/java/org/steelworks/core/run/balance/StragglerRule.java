package org.steelworks.core.run.balance;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.steelworks.core.generation.LeafEffort;

/**
 * Detects stragglers. A worker is slow when its leaves take at least {@link #SLOW_FACTOR} times as long as the median of
 * the other members, in three consecutive reports. It is steady again after three reports below {@link #STEADY_FACTOR}.
 *
 * <p>Leaves can differ in size, and their cost is an unknown mixture of the measures in {@link LeafEffort}. The rule
 * therefore uses the measure that is most favourable to the worker.
 *
 * @param <K> a worker, or a machine whose link {@link LinkRule} has measured
 */
public final class StragglerRule<K extends Comparable<K>> {
    private static final double SLOW_FACTOR = 1.25;
    private static final double STEADY_FACTOR = 1.15;
    static final int REQUIRED_REPORTS = 3;

    /** A smaller delay per step is scheduling noise. */
    private static final long MIN_DELAY_NS = 15_000_000;

    private static final List<ToLongFunction<LeafEffort>> MEASURES = List.of(
            LeafEffort::leaves, LeafEffort::tokens, LeafEffort::squaredLengths, LeafEffort::targets, LeafEffort::calls);

    private final Map<K, List<Double>> recent = new HashMap<>();
    private final Map<K, Double> slowdowns = new TreeMap<>();

    /** Takes all members' efforts for the same steps, and returns the workers that became slow or steady. */
    public List<K> onReports(List<K> workers, List<LeafEffort> efforts, int steps) {
        List<K> changed = new ArrayList<>();
        double[] ratios = ratiosToOthers(efforts);
        for (int member = 0; member < ratios.length; member++) {
            double delayNs = efforts.get(member).busyNs() * (1 - 1 / ratios[member]) / steps;
            if (update(workers.get(member), ratios[member], delayNs)) {
                changed.add(workers.get(member));
            }
        }
        return changed;
    }

    /** Adds one report, with the time that is lost per step. Returns whether the worker became slow or steady. */
    boolean update(K worker, double ratio, double delayNs) {
        List<Double> ratios = recent.computeIfAbsent(worker, key -> new ArrayList<>());
        if (isMeasured(worker)) {
            ratios.remove(0);
        }
        ratios.add(delayNs >= MIN_DELAY_NS ? ratio : 1);
        if (!isMeasured(worker)) {
            return false;
        }
        boolean wasSlow = slowdowns.containsKey(worker);
        if (Collections.max(ratios) < STEADY_FACTOR) {
            slowdowns.remove(worker);
        } else if (wasSlow || Collections.min(ratios) >= SLOW_FACTOR) {
            slowdowns.put(worker, ratios.stream().sorted().toList().get(REQUIRED_REPORTS / 2));
        }
        return wasSlow != slowdowns.containsKey(worker);
    }

    private static double[] ratiosToOthers(List<LeafEffort> efforts) {
        double[] ratios = new double[efforts.size()];
        Arrays.fill(ratios, Double.MAX_VALUE);
        for (ToLongFunction<LeafEffort> measure : MEASURES) {
            if (efforts.stream().mapToLong(measure).sum() == 0) {
                continue;
            }
            double[] unitNs = efforts.stream()
                    .mapToDouble(effort -> (double) effort.busyNs() / Math.max(1, measure.applyAsLong(effort)))
                    .toArray();
            // For a member above it, the lower median of all is the upper median of the others.
            double median = Arrays.stream(unitNs).sorted().toArray()[(unitNs.length - 1) / 2];
            Arrays.setAll(ratios, member -> Math.min(ratios[member], unitNs[member] / median));
        }
        return ratios;
    }

    /** Whether enough reports have arrived since {@link #measureAgain}. */
    public boolean isMeasured(K worker) {
        return recent.getOrDefault(worker, List.of()).size() == REQUIRED_REPORTS;
    }

    public void measureAgain(K worker) {
        recent.remove(worker);
    }

    public void retain(Predicate<K> kept) {
        recent.keySet().removeIf(kept.negate());
        slowdowns.keySet().removeIf(kept.negate());
    }

    /** For each straggler, how many times as long as the others it takes. */
    public Map<K, Double> slowdowns() {
        return Collections.unmodifiableMap(slowdowns);
    }
}
