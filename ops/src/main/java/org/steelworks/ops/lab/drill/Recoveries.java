package org.steelworks.ops.lab.drill;

import java.util.Arrays;
import java.util.List;

/**
 * How long faults held a run up, until its next decided step.
 *
 * @param done how many were done and seen to their end
 * @param median seconds, NaN where none was
 * @param p99 seconds within which 99 of 100 were over
 */
public record Recoveries(int done, double median, double p99) {
    static Recoveries of(List<Observed> faults) {
        List<Double> seconds = seconds(faults);
        return new Recoveries(seconds.size(), quantile(seconds, 0.5), quantile(seconds, 0.99));
    }

    /** Of all faults that were seen to their end, in order of their length. */
    static List<Double> seconds(List<Observed> faults) {
        return faults.stream()
                .map(Observed::recoverySeconds)
                .filter(one -> !one.isNaN())
                .sorted()
                .toList();
    }

    private static double quantile(List<Double> sorted, double share) {
        return sorted.isEmpty()
                ? Double.NaN
                : sorted.get((int) Math.min(sorted.size() - 1L, Math.ceil(share * sorted.size()) - 1));
    }

    /** Of one kind. */
    public record OfKind(FaultKind kind, Recoveries recoveries) {}

    /** Of each kind that was done. */
    public static List<OfKind> byKind(List<Observed> faults) {
        return Arrays.stream(FaultKind.values())
                .map(kind -> new OfKind(
                        kind,
                        of(faults.stream()
                                .filter(one -> one.fault().kind() == kind)
                                .toList())))
                .filter(one -> one.recoveries().done() > 0)
                .toList();
    }
}
