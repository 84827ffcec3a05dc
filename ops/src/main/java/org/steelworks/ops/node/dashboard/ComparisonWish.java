package org.steelworks.ops.node.dashboard;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.steelworks.eval.compare.Shown;

/**
 * What a reader wants to see of a comparison.
 *
 * @param other id of the job to compare with, empty before one is chosen
 * @param task a task or a group, empty for all
 * @param page from 1
 */
record ComparisonWish(String other, String task, Shown shown, int page) {
    static final String OTHER = "with";
    static final String TASK = "task";
    static final String SHOWN = "show";
    private static final String PAGE = "page";

    /** From a page's query; what makes no sense there is passed over. */
    static ComparisonWish of(Map<String, String> query) {
        String shown = query.getOrDefault(SHOWN, "").toUpperCase(Locale.ROOT);
        String page = query.getOrDefault(PAGE, "");
        return new ComparisonWish(
                query.getOrDefault(OTHER, ""),
                query.getOrDefault(TASK, ""),
                Stream.of(Shown.values())
                        .filter(value -> value.name().equals(shown))
                        .findFirst()
                        .orElse(Shown.DIFFER),
                page.matches("[1-9]\\d{0,5}") ? Integer.parseInt(page) : 1);
    }

    ComparisonWish onPage(int number) {
        return new ComparisonWish(other, task, shown, number);
    }

    /** The query that says it. */
    String query() {
        return "?" + OTHER + "=" + encoded(other) + "&" + TASK + "=" + encoded(task) + "&" + SHOWN + "=" + shown.word()
                + "&" + PAGE + "=" + page;
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }
}
