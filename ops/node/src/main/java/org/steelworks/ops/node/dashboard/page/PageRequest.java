package org.steelworks.ops.node.dashboard.page;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.steelworks.ops.node.access.Permissions;
import org.steelworks.ops.node.http.Call;

/**
 * The query parameters of a page: a search text, the opened rows, and the page number of each long table. Invalid
 * values are ignored.
 *
 * @param permissions the requests that the page may offer to its reader
 */
public record PageRequest(Map<String, String> query, Permissions permissions) {
    public static final PageRequest EMPTY = new PageRequest(Map.of());

    private static final String OPEN = "open";

    /** The request of a reader who is offered no buttons. */
    public PageRequest(Map<String, String> query) {
        this(query, Permissions.NONE);
    }

    public static PageRequest of(Call call) {
        return new PageRequest(call.query(), call.permissions());
    }

    PageRequest without(String parameter) {
        Map<String, String> rest = new TreeMap<>(query);
        rest.remove(parameter);
        return new PageRequest(rest, permissions);
    }

    /** The search text, or empty to show all rows. */
    public String text() {
        return query.getOrDefault("q", "").strip();
    }

    /** Whether a field, which may be null, contains the search text. */
    public boolean matches(String field) {
        return contains(field, text());
    }

    public static boolean contains(String field, String text) {
        return field != null && field.toLowerCase(Locale.ROOT).contains(text.toLowerCase(Locale.ROOT));
    }

    /** Whether the reader has opened a row that is folded by default. */
    public boolean isOpen(String row) {
        return openRows().contains(row);
    }

    private Set<String> openRows() {
        Set<String> rows = new TreeSet<>(List.of(query.getOrDefault(OPEN, "").split(",")));
        rows.remove("");
        return rows;
    }

    /** The requested page number of a table, starting at 1. */
    public int page(String table) {
        String page = query.getOrDefault(table, "");
        return page.matches("[1-9]\\d{0,5}") ? Integer.parseInt(page) : 1;
    }

    /**
     * Filters rows by the search text, and returns the requested page.
     *
     * @param searchFields returns a row's searchable strings, which may include nulls
     * @param prioritized selects the rows to list first if there is more than one page
     */
    public <T> Page<T> filterAndPage(
            String table, List<T> rows, Function<T, Stream<String>> searchFields, Predicate<T> prioritized) {
        List<T> matching = rows.stream()
                .filter(row -> searchFields.apply(row).anyMatch(this::matches))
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
        return url(table, Integer.toString(page), section);
    }

    /** Returns the link that opens a folded row, or folds an open one. */
    String toggleUrl(String row, String section) {
        Set<String> rows = openRows();
        if (!rows.remove(row)) {
            rows.add(row);
        }
        return url(OPEN, String.join(",", rows), section);
    }

    /** Returns the link to this page with one parameter changed. An empty value removes it. */
    String url(String parameter, String newValue, String section) {
        Map<String, String> parameters = new TreeMap<>(query);
        parameters.remove("lang");
        parameters.put(parameter, newValue);
        parameters.values().removeIf(String::isEmpty);
        StringBuilder pageUrl = new StringBuilder();
        parameters.forEach((name, value) -> pageUrl.append(pageUrl.isEmpty() ? '?' : '&')
                .append(urlEncode(name))
                .append('=')
                .append(urlEncode(value)));
        return (pageUrl.isEmpty() ? "?" : pageUrl) + "#" + section;
    }

    private static String urlEncode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }
}
