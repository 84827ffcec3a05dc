package org.steelworks.ops.lab.drill;

import java.util.Arrays;
import java.util.List;

/**
 * Statistics of the time from a fault to the next decided step.
 *
 * @param count the number of faults with an observed recovery
 * @param median the median in seconds, or NaN if there were none
 * @param p99 the 99th percentile in seconds
 */
public record RecoveryStats(int count, double median, double p99) {
    static RecoveryStats of(List<FaultOutcome> faults) {
        List<Double> seconds = seconds(faults);
        return new RecoveryStats(seconds.size(), quantile(seconds, 0.5), quantile(seconds, 0.99));
    }

    /** Returns the observed recovery times in ascending order. */
    static List<Double> seconds(List<FaultOutcome> faults) {
        return faults.stream()
                .map(FaultOutcome::recoverySeconds)
                .filter(entry -> !entry.isNaN())
                .sorted()
                .toList();
    }

    private static double quantile(List<Double> sorted, double fraction) {
        return sorted.isEmpty()
                ? Double.NaN
                : sorted.get((int) Math.min(sorted.size() - 1L, Math.ceil(fraction * sorted.size()) - 1));
    }

    /** The statistics of one fault kind. */
    public record OfKind(FaultKind kind, RecoveryStats recoveries) {}

    /** Returns the statistics of each kind with at least one observed recovery. */
    public static List<OfKind> byKind(List<FaultOutcome> faults) {
        return Arrays.stream(FaultKind.values())
                .map(kind -> new OfKind(
                        kind,
                        of(faults.stream()
                                .filter(entry -> entry.fault().kind() == kind)
                                .toList())))
                .filter(entry -> entry.recoveries().count() > 0)
                .toList();
    }
}
