package org.steelworks.ops.node.dashboard;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.steelworks.eval.compare.OutcomeFilter;

/**
 * The query options of the comparison page.
 *
 * @param other the id of the job to compare with, or empty if none is selected
 * @param task a task or a group, or empty for all
 * @param page the page number, starting at 1
 */
record ComparisonOptions(String other, String task, OutcomeFilter shown, int page) {
    static final String OTHER = "with";
    static final String TASK = "task";
    static final String SHOWN = "show";
    private static final String PAGE = "page";

    /** Parses the query parameters, ignoring invalid values. */
    static ComparisonOptions of(Map<String, String> query) {
        String shown = query.getOrDefault(SHOWN, "").toUpperCase(Locale.ROOT);
        String page = query.getOrDefault(PAGE, "");
        return new ComparisonOptions(
                query.getOrDefault(OTHER, ""),
                query.getOrDefault(TASK, ""),
                Stream.of(OutcomeFilter.values())
                        .filter(value -> value.name().equals(shown))
                        .findFirst()
                        .orElse(OutcomeFilter.DIFFER),
                page.matches("[1-9]\\d{0,5}") ? Integer.parseInt(page) : 1);
    }

    ComparisonOptions onPage(int number) {
        return new ComparisonOptions(other, task, shown, number);
    }

    /** Returns these options as a query string. */
    String query() {
        return "?" + OTHER + "=" + encoded(other) + "&" + TASK + "=" + encoded(task) + "&" + SHOWN + "="
                + shown.urlName() + "&" + PAGE + "=" + page;
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }
}
