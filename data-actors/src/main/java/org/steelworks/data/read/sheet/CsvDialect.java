package org.steelworks.data.read.sheet;

import java.util.HashMap;
import java.util.Map;

/**
 * The dialect of a CSV file, detected from its first rows.
 *
 * @param separator the separator from Excel's {@code sep=} line, or else the candidate whose count per row is most
 *     consistent
 * @param declared whether the first line is such a {@code sep=} line
 * @param padded whether most rows have a space after every separator, as typed files do
 * @param crEndsRows whether a carriage return without a line feed ends a row. Otherwise it is part of a cell
 */
record CsvDialect(char separator, boolean declared, boolean padded, boolean crEndsRows) {
    private static final String SEPARATORS = ",;\t|";
    private static final int PROBE_ROWS = 50;

    static CsvDialect of(String start) {
        String bare = withoutQuoted(start).replace("\r\n", "\n");
        // Python's csv module ends rows with CR CR LF on Windows, unless the file is opened with newline="".
        boolean crEndsRows = count(bare, "\r") > count(bare, "\n") || bare.contains("\r\n");
        String[] rows = bare.split(crEndsRows ? "[\r\n]" : "\n", PROBE_ROWS + 1);
        boolean declared = rows[0].matches("(?i)sep=(.)\\1*");
        char separator = declared ? rows[0].charAt(4) : detectSeparator(rows);
        int padded = 0;
        for (int i = 0; i < Math.min(rows.length, PROBE_ROWS); i++) {
            int separators = count(rows[i], String.valueOf(separator));
            padded += separators == 0 ? 0 : count(rows[i], separator + " ") == separators ? 1 : -1;
        }
        return new CsvDialect(separator, declared, padded > 0, crEndsRows);
    }

    private static char detectSeparator(String[] rows) {
        char best = ',';
        int bestRows = 0;
        int bestCount = 0;
        for (int at = 0; at < SEPARATORS.length(); at++) {
            Map<Integer, Integer> rowsByCount = new HashMap<>();
            for (int i = 0; i < Math.min(rows.length, PROBE_ROWS); i++) {
                int count = count(rows[i], SEPARATORS.substring(at, at + 1));
                int matchingRows = count == 0 ? 0 : rowsByCount.merge(count, 1, Integer::sum);
                if (matchingRows > bestRows || (matchingRows == bestRows && count > bestCount)) {
                    best = SEPARATORS.charAt(at);
                    bestRows = matchingRows;
                    bestCount = count;
                }
            }
        }
        return best;
    }

    /**
     * Replaces each quoted cell with a placeholder letter. A quotation mark in the middle of a cell, as in {@code 5"},
     * does not start a quoted section.
     */
    private static String withoutQuoted(String text) {
        StringBuilder bare = new StringBuilder();
        boolean quoted = false;
        boolean mayOpen = true;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (quoted) {
                // In an escaped quote (""), the second quote reopens the cell.
                quoted = c != '"';
            } else if (c == '"' && mayOpen) {
                quoted = true;
                bare.append('q');
            } else {
                bare.append(c);
                mayOpen = c == '\n' || c == '\r' || SEPARATORS.indexOf(c) >= 0 || (mayOpen && c == ' ');
            }
        }
        return bare.toString();
    }

    private static int count(String text, String part) {
        int count = 0;
        for (int at = text.indexOf(part); at >= 0; at = text.indexOf(part, at + 1)) {
            count++;
        }
        return count;
    }
}
