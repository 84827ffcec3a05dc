package org.steelworks.ops.node.dashboard;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The query parameters of a page: a search text, and the page number of each long table. Invalid values are ignored.
 */
record PageRequest(Map<String, String> query) {
    static final PageRequest EMPTY = new PageRequest(Map.of());

    /** The search text, or empty to show all rows. */
    String text() {
        return query.getOrDefault("q", "").strip();
    }

    /** The requested page number of a table, starting at 1. */
    int page(String table) {
        String page = query.getOrDefault(table, "");
        return page.matches("[1-9]\\d{0,5}") ? Integer.parseInt(page) : 1;
    }

    /**
     * Filters rows by the search text, and returns the requested page.
     *
     * @param searchFields returns a row's searchable strings, which may include nulls
     * @param prioritized selects the rows to list first if there is more than one page
     */
    <T> Page<T> filterAndPage(
            String table, List<T> rows, Function<T, Stream<String>> searchFields, Predicate<T> prioritized) {
        String searchText = text().toLowerCase(Locale.ROOT);
        List<T> matching = rows.stream()
                .filter(row -> searchFields
                        .apply(row)
                        .anyMatch(field ->
                                field != null && field.toLowerCase(Locale.ROOT).contains(searchText)))
                .toList();
        return Page.of(
                matching.size() <= Page.ROWS
                        ? matching
                        : matching.stream()
                                .sorted(Comparator.comparing(row -> !prioritized.test(row)))
                                .toList(),
                page(table),
                Page.ROWS);
    }

    /**
     * Returns the link to another page of the table in {@code section}. Keeps the other parameters, except the
     * language.
     */
    String pageUrl(String table, int page, String section) {
        Map<String, String> parameters = new TreeMap<>(query);
        parameters.remove("lang");
        parameters.put(table, Integer.toString(page));
        StringBuilder pageUrl = new StringBuilder();
        parameters.forEach((name, value) -> pageUrl.append(pageUrl.isEmpty() ? '?' : '&')
                .append(urlEncode(name))
                .append('=')
                .append(urlEncode(value)));
        return pageUrl + "#" + section;
    }

    private static String urlEncode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }
}
