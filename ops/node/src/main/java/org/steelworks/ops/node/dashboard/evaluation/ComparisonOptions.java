package org.steelworks.ops.node.dashboard.evaluation;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.steelworks.eval.compare.OutcomeFilter;

/**
 * The query options of the comparison page.
 *
 * @param otherJobId the id of the job to compare with, or empty if none is selected
 * @param task a task or a group, or empty for all
 * @param page the page number, starting at 1
 */
public record ComparisonOptions(String otherJobId, String task, OutcomeFilter outcomeFilter, int page) {
    static final String OTHER = "with";
    static final String TASK = "task";
    static final String SHOWN = "show";
    private static final String PAGE = "page";

    /** Parses the query parameters, ignoring invalid values. */
    public static ComparisonOptions of(Map<String, String> query) {
        String outcomeFilter = query.getOrDefault(SHOWN, "").toUpperCase(Locale.ROOT);
        String page = query.getOrDefault(PAGE, "");
        return new ComparisonOptions(
                query.getOrDefault(OTHER, ""),
                query.getOrDefault(TASK, ""),
                Stream.of(OutcomeFilter.values())
                        .filter(value -> value.name().equals(outcomeFilter))
                        .findFirst()
                        .orElse(OutcomeFilter.DIFFER),
                page.matches("[1-9]\\d{0,5}") ? Integer.parseInt(page) : 1);
    }

    ComparisonOptions withPage(int number) {
        return new ComparisonOptions(otherJobId, task, outcomeFilter, number);
    }

    /** Returns these options as a query string. */
    String query() {
        return "?" + OTHER + "=" + urlEncode(otherJobId) + "&" + TASK + "=" + urlEncode(task) + "&" + SHOWN + "="
                + outcomeFilter.urlName() + "&" + PAGE + "=" + page;
    }

    private static String urlEncode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }
}
