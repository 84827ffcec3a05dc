package org.steelworks.data.clean;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * A filter's decision about one text.
 *
 * @param keep whether the document is kept
 * @param statistic Data-Juicer's name for the statistic, such as {@code text_len}
 * @param reason one sentence for the report, such as {@code text_len 7 is below min 10}, or empty if the document is
 *     kept
 * @param labels string-valued statistics, such as {@code lang}. Most filters have none.
 * @param details further text for the trace, which the report does not count
 */
public record Verdict(
        boolean keep,
        String statistic,
        double value,
        String reason,
        Map<String, String> labels,
        Map<String, String> details) {
    public Verdict {
        labels = sorted(labels);
        details = sorted(details);
    }

    public Verdict(boolean keep, String statistic, double value, String reason, Map<String, String> labels) {
        this(keep, statistic, value, reason, labels, Map.of());
    }

    public Verdict(boolean keep, String statistic, double value, String reason) {
        this(keep, statistic, value, reason, Map.of());
    }

    /** Gives the trace a fixed order. */
    private static Map<String, String> sorted(Map<String, String> values) {
        return values.size() < 2 ? Map.copyOf(values) : Collections.unmodifiableMap(new TreeMap<>(values));
    }
}
