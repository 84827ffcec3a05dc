package org.steelworks.data.clean.flow;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.steelworks.data.read.unit.OperatorTally;

/** Counts the documents that each operator dropped. */
public final class DropCounts {
    private static final int MAX_SHOWN = 3;

    private DropCounts() {}

    /** Returns the nonzero counts by operator name, largest first. */
    static Map<String, Long> of(PrepareReport report) {
        Map<String, Long> dropped = new TreeMap<>();
        for (PrepareReport.SetReport set : report.sets()) {
            for (OperatorTally operator : set.tally().operators()) {
                if (operator.in() > operator.out()) {
                    dropped.merge(operator.name(), operator.in() - operator.out(), Long::sum);
                }
            }
        }
        Map<String, Long> sorted = new LinkedHashMap<>();
        dropped.entrySet().stream()
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .forEach(entry -> sorted.put(entry.getKey(), entry.getValue()));
        return sorted;
    }

    /**
     * Formats the largest counts, such as {@code alphanumeric_filter (1,200), text_length_filter (31)}. Empty if
     * nothing was dropped.
     */
    public static String formatLargest(PrepareReport report) {
        return of(report).entrySet().stream()
                .limit(MAX_SHOWN)
                .map(entry -> String.format(Locale.ROOT, "%s (%,d)", entry.getKey(), entry.getValue()))
                .collect(Collectors.joining(", "));
    }
}
