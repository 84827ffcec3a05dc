package org.steelworks.data.read.sheet;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.data.read.record.DamagedInput;

/**
 * Reads the rows of one worksheet. Formula cells yield their cached result. A vertically merged cell's value is
 * repeated in each of its rows.
 */
final class Worksheet implements Sheet {
    private static final Pattern RANGE = Pattern.compile("([A-Z]{1,3})([0-9]{1,7}):[A-Z]{1,3}([0-9]{1,7})");
    private static final int MAX_COLUMNS = 1 << 14;
    /** Bounds the memory for merged ranges. A sheet has at most this many rows. */
    private static final int MAX_MERGES = 1 << 20;

    private record Merged(long lastRow, String value) {}

    private final Workbook book;
    private final XmlPart xml;
    /** The last row of each merged range, keyed by the index of its first cell. */
    private final Map<Long, Long> merges;

    private final Map<Integer, Merged> openMerges = new HashMap<>();
    private long position;
    private String problem;

    private Worksheet(Workbook book, XmlPart xml, Map<Long, Long> merges) {
        this.book = book;
        this.xml = xml;
        this.merges = merges;
    }

    /** Reads the sheet twice, because the merged ranges are stored after the cells. */
    static Worksheet open(Workbook book, Workbook.Tab tab) throws IOException {
        Map<Long, Long> merges = new HashMap<>();
        try (XmlPart xml = book.part(tab.part())) {
            while (xml.next(0)) {
                Matcher range = xml.is("mergeCell") ? RANGE.matcher(xml.attribute("ref")) : null;
                if (range != null && range.matches() && !range.group(2).equals(range.group(3))) {
                    merges.put(
                            cellIndex(Long.parseLong(range.group(2)), column(range.group(1))),
                            Long.parseLong(range.group(3)));
                }
                if (merges.size() > MAX_MERGES) {
                    throw Workbook.tooLarge();
                }
            }
        }
        return new Worksheet(book, book.part(tab.part()), merges);
    }

    /** Opens the sheet without its merged ranges, to look at the first rows. */
    static Worksheet preview(Workbook book, Workbook.Tab tab) throws IOException {
        return new Worksheet(book, book.part(tab.part()), Map.of());
    }

    @Override
    public Row next() throws IOException {
        try {
            while (xml.next(0)) {
                if (xml.is("row") && xml.depth() == 3) {
                    return row();
                }
            }
            return null;
        } catch (NumberFormatException | IndexOutOfBoundsException e) {
            throw xml.damaged();
        }
    }

    private Row row() throws DamagedInput {
        String number = xml.attribute("r");
        position = Math.max(position + 1, number.isEmpty() ? 0 : Integer.parseInt(number));
        problem = "";
        SortedMap<Integer, String> cells = new TreeMap<>();
        int parentDepth = xml.depth();
        int column = -1;
        while (xml.next(parentDepth)) {
            if (xml.is("c")) {
                column = xml.attribute("r").isEmpty() ? column + 1 : column(xml.attribute("r"));
                if (column < 0 || column >= MAX_COLUMNS) {
                    throw xml.damaged();
                }
                String value = cell(column);
                // Multi-line cells keep their whitespace, as they do in CSV files, where they are quoted.
                value = value.indexOf('\n') >= 0 ? value : value.strip();
                if (!value.isEmpty()) {
                    cells.put(column, value);
                    Long lastRow = merges.get(cellIndex(position, column));
                    if (lastRow != null) {
                        openMerges.put(column, new Merged(lastRow, value));
                    }
                }
            }
        }
        if (!cells.isEmpty()) {
            openMerges.values().removeIf(merged -> merged.lastRow() < position);
            openMerges.forEach((mergedColumn, merged) -> cells.putIfAbsent(mergedColumn, merged.value()));
        }
        return new Row(position, UNKNOWN_WIDTH, cells, problem);
    }

    private String cell(int column) throws DamagedInput {
        String type = xml.attribute("t");
        String style = xml.attribute("s");
        String value = "";
        boolean formula = false;
        int parentDepth = xml.depth();
        while (xml.next(parentDepth)) {
            if (xml.is("v")) {
                value = xml.text();
            } else if (xml.is("is")) {
                value = xml.richText();
            } else {
                formula |= xml.is("f");
            }
        }
        if (value.isEmpty()) {
            if (formula && !type.equals("str")) {
                problem = "cell " + cellReference(column)
                        + " has a formula without a saved result; open the workbook in a"
                        + " spreadsheet program and save it";
            }
            return "";
        }
        return switch (type) {
            case "s" -> book.sharedStrings().get(Integer.parseInt(value.strip()));
            case "b" -> value.equals("0") || value.equals("false") ? "FALSE" : "TRUE";
            case "d" -> value.replaceFirst("T00:00:00(\\.0+)?Z?$", "").replace('T', ' ');
            case "e" -> {
                problem = "cell " + cellReference(column) + " has the error " + value.replaceAll("\\p{Cc}", " ")
                        + "; correct or clear the cell";
                yield value;
            }
            case "", "n" -> book.formats().text(value, style.isEmpty() ? 0 : Integer.parseInt(style));
            default -> value;
        };
    }

    private static long cellIndex(long row, int column) {
        return row * MAX_COLUMNS + column;
    }

    /** The column of a reference such as {@code AB12}, from 0. */
    private static int column(String reference) {
        int column = 0;
        for (int i = 0; i < Math.min(4, reference.length()) && reference.charAt(i) >= 'A'; i++) {
            column = 26 * column + Character.toUpperCase(reference.charAt(i)) - 'A' + 1;
        }
        return column - 1;
    }

    private String cellReference(int column) {
        StringBuilder letters = new StringBuilder();
        for (int left = column; left >= 0; left = left / 26 - 1) {
            letters.insert(0, (char) ('A' + left % 26));
        }
        return letters.append(position).toString();
    }

    @Override
    public long position() {
        return position;
    }

    @Override
    public void close() throws IOException {
        xml.close();
    }
}
