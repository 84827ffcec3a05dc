package org.steelworks.data.clean;

import java.util.Map;

/**
 * A filter's decision about one text.
 *
 * @param keep whether the document is kept
 * @param statistic Data-Juicer's name for the statistic, such as {@code text_len}
 * @param reason one sentence for the report, such as {@code text_len 7 is below min 10}, or empty if the document is
 *     kept
 * @param labels string-valued statistics, such as {@code lang}. Most filters have none.
 */
public record Verdict(boolean keep, String statistic, double value, String reason, Map<String, String> labels) {
    public Verdict {
        labels = Map.copyOf(labels);
    }

    public Verdict(boolean keep, String statistic, double value, String reason) {
        this(keep, statistic, value, reason, Map.of());
    }
}
