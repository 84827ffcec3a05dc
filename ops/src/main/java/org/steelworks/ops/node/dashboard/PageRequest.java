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
 * What a reader asks a page for, by its query: a text to look for, and which page of each long table. What makes no sense
 * there is passed over.
 */
record PageRequest(Map<String, String> query) {
    static final PageRequest NOTHING = new PageRequest(Map.of());

    /** What to look for; empty for all. */
    String text() {
        return query.getOrDefault("q", "").strip();
    }

    /** Which page of a table, from 1. */
    int page(String table) {
        String page = query.getOrDefault(table, "");
        return page.matches("[1-9]\\d{0,5}") ? Integer.parseInt(page) : 1;
    }

    /** Of what has the text in its {@code words}, some of which may be null: the asked page. Of several, {@code first} come first. */
    <T> Page<T> cut(String table, List<T> all, Function<T, Stream<String>> words, Predicate<T> first) {
        String wanted = text().toLowerCase(Locale.ROOT);
        List<T> fitting = all.stream()
                .filter(one -> words.apply(one)
                        .anyMatch(word ->
                                word != null && word.toLowerCase(Locale.ROOT).contains(wanted)))
                .toList();
        return Page.of(
                fitting.size() <= Page.ROWS
                        ? fitting
                        : fitting.stream()
                                .sorted(Comparator.comparing(one -> !first.test(one)))
                                .toList(),
                page(table),
                Page.ROWS);
    }

    /** Where another page of the table in {@code section} is, with all else as it was asked for. */
    String address(String table, int page, String section) {
        Map<String, String> next = new TreeMap<>(query);
        next.remove("lang");
        next.put(table, Integer.toString(page));
        StringBuilder address = new StringBuilder();
        next.forEach((name, value) -> address.append(address.isEmpty() ? '?' : '&')
                .append(encoded(name))
                .append('=')
                .append(encoded(value)));
        return address + "#" + section;
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }
}
