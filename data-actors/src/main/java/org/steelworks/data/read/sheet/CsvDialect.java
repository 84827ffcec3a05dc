package org.steelworks.data.read.sheet;

import java.util.HashMap;
import java.util.Map;

/**
 * The dialect of a CSV file, detected from its first rows.
 *
 * @param separator the separator from Excel's {@code sep=} line, or else the candidate whose count per row is most
 *     consistent
 * @param hasSepLine whether the first line is such a {@code sep=} line
 * @param padded whether most rows have a space after every separator, as typed files do
 * @param crEndsRows whether a carriage return without a line feed ends a row. Otherwise it is part of a cell
 * @param width the most common number of cells among the rows that have several, or 1
 */
record CsvDialect(char separator, boolean hasSepLine, boolean padded, boolean crEndsRows, int width) {
    private static final String SEPARATORS = ",;\t|";
    private static final int PROBE_ROWS = 50;

    static CsvDialect of(String sample) {
        String masked = maskQuotedCells(sample).replace("\r\n", "\n");
        // Python's csv module ends rows with CR CR LF on Windows, unless the file is opened with newline="".
        boolean crEndsRows = count(masked, "\r") > count(masked, "\n") || masked.contains("\r\n");
        String[] rows = masked.split(crEndsRows ? "[\r\n]" : "\n", PROBE_ROWS + 1);
        boolean hasSepLine = rows[0].matches("(?i)sep=(.)\\1*");
        char separator = hasSepLine ? rows[0].charAt(4) : detectSeparator(rows);
        int padded = 0;
        int width = 1;
        Map<Integer, Integer> rowsByWidth = new HashMap<>();
        for (int i = 0; i < Math.min(rows.length, PROBE_ROWS); i++) {
            int separators = count(rows[i], String.valueOf(separator));
            padded += separators == 0 ? 0 : count(rows[i], separator + " ") == separators ? 1 : -1;
            if (separators > 0
                    && rowsByWidth.merge(separators + 1, 1, Integer::sum) > rowsByWidth.getOrDefault(width, 0)) {
                width = separators + 1;
            }
        }
        return new CsvDialect(separator, hasSepLine, padded > 0, crEndsRows, width);
    }

    private static char detectSeparator(String[] rows) {
        char best = ',';
        int bestRows = 0;
        int bestCount = 0;
        for (int index = 0; index < SEPARATORS.length(); index++) {
            Map<Integer, Integer> rowsByCount = new HashMap<>();
            for (int i = 0; i < Math.min(rows.length, PROBE_ROWS); i++) {
                int count = count(rows[i], SEPARATORS.substring(index, index + 1));
                int matchingRows = count == 0 ? 0 : rowsByCount.merge(count, 1, Integer::sum);
                if (matchingRows > bestRows || (matchingRows == bestRows && count > bestCount)) {
                    best = SEPARATORS.charAt(index);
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
    private static String maskQuotedCells(String text) {
        StringBuilder masked = new StringBuilder();
        boolean quoted = false;
        boolean mayOpen = true;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (quoted) {
                // In an escaped quote (""), the second quote reopens the cell.
                quoted = c != '"';
            } else if (c == '"' && mayOpen) {
                quoted = true;
                masked.append('q');
            } else {
                masked.append(c);
                mayOpen = c == '\n' || c == '\r' || SEPARATORS.indexOf(c) >= 0 || (mayOpen && c == ' ');
            }
        }
        return masked.toString();
    }

    private static int count(String text, String part) {
        int count = 0;
        for (int index = text.indexOf(part); index >= 0; index = text.indexOf(part, index + 1)) {
            count++;
        }
        return count;
    }
}
