package org.steelworks.data.read.sheet;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.steelworks.text.chat.NormalizedKeys;

/** Decides which of a table's first rows is its header. Titles and notes may be above it. */
final class HeaderRule {
    static final int NONE = -1;

    private static final int MAX_NAME_LENGTH = 200;
    /**
     * Matches a cell that looks like prose: it has at least four words, ends in sentence punctuation, or exceeds 40
     * characters.
     */
    private static final Pattern PROSE = Pattern.compile("(?s)(?:\\S++\\s++){3}\\S.*|.*[?!。？！]|.{41,}");

    private static final Pattern NUMBER = Pattern.compile("[-+]?[0-9]++([.,][0-9]++)?");
    private static final Pattern UNSPACED_PROSE = Pattern.compile("(?s)(?:\\P{IsHan}*+\\p{IsHan}){10}.*");

    /** More rows of the table's width than this are data, and not notes above a header. */
    private static final int MAX_WIDE_NOTES = 3;

    private HeaderRule() {}

    /** Returns the index of the header, or {@link #NONE} if the table starts with an example. */
    static int findIndex(List<Sheet.Row> rows, TableLayout layout) {
        int first = firstFullRow(rows);
        int bestIndex = NONE;
        int bestCount = 0;
        for (int i = 0; i < rows.size(); i++) {
            int knownNameCount = knownNameCount(rows.get(i), layout);
            // A data row can contain values that look like column names, such as "human" or "story".
            if (knownNameCount > bestCount
                    && (bestIndex == NONE || !hasProse(rows.get(i)))
                    && (knownNameCount > 1 || layout.strict() || mayBeHeader(rows, i, first, layout))) {
                bestIndex = i;
                bestCount = knownNameCount;
            }
        }
        if (bestIndex != NONE || !layout.defaultColumns().isEmpty()) {
            return bestIndex;
        }
        return first == 0 && !layout.strict() && isExample(rows, 0, layout) ? NONE : first;
    }

    /** The first row with more than half as many cells as the fullest row. */
    private static int firstFullRow(List<Sheet.Row> rows) {
        int maxCellCount =
                rows.stream().mapToInt(row -> row.cells().size()).max().orElse(0);
        return IntStream.range(0, rows.size())
                .filter(i -> 2 * rows.get(i).cells().size() > maxCellCount)
                .findFirst()
                .orElse(NONE);
    }

    private static boolean mayBeHeader(List<Sheet.Row> rows, int index, int firstFullRow, TableLayout layout) {
        return (index <= firstFullRow || (index <= firstFullRow + MAX_WIDE_NOTES && !hasProse(rows.get(index))))
                && !isExample(rows, index, layout);
    }

    /** Whether a row's cells resemble the other cells of their columns more than they resemble names. */
    private static boolean isExample(List<Sheet.Row> rows, int index, TableLayout layout) {
        SortedMap<Integer, String> cells = rows.get(index).cells();
        List<String> texts = List.copyOf(cells.values());
        // pandas numbers the columns of a table that has no names.
        if (IntStream.range(0, texts.size()).allMatch(i -> texts.get(i).equals(String.valueOf(i)))) {
            return false;
        }
        int votes = 0;
        for (Map.Entry<Integer, String> cell : cells.entrySet()) {
            List<String> others = rows.stream()
                    .skip(Math.max(0, firstFullRow(rows)))
                    .filter(row -> !row.cells().equals(cells))
                    .map(row -> row.cells().get(cell.getKey()))
                    .filter(Objects::nonNull)
                    .toList();
            String text = cell.getValue();
            boolean isKnownName = layout.knownNameCounter().applyAsInt(Set.of(NormalizedKeys.normalize(text))) > 0;
            boolean namesNumbers =
                    !others.isEmpty() && others.stream().allMatch(HeaderRule::isNumber) && !isNumber(text);
            if (namesNumbers || (isKnownName && !others.contains(text))) {
                return false;
            }
            votes += others.size() < 2 ? 0 : resemblance(text, others);
        }
        return votes > 0;
    }

    /** Positive if a cell is like the other cells of its column, and negative if it stands out. */
    private static int resemblance(String cell, List<String> others) {
        if (others.contains(cell) || (isNumber(cell) && others.stream().allMatch(HeaderRule::isNumber))) {
            return 2;
        }
        if (2 * others.stream().filter(HeaderRule::isProse).count() > others.size()) {
            return isProse(cell) ? 1 : -1;
        }
        return 3 * others.stream().distinct().count() <= others.size() ? -1 : 0;
    }

    private static boolean isNumber(String cell) {
        return NUMBER.matcher(cell).matches();
    }

    private static boolean isProse(String cell) {
        return PROSE.matcher(cell).matches() || UNSPACED_PROSE.matcher(cell).matches();
    }

    private static boolean hasProse(Sheet.Row row) {
        return row.cells().values().stream().anyMatch(HeaderRule::isProse);
    }

    static int knownNameCount(Sheet.Row row, TableLayout layout) {
        return layout.knownNameCounter()
                .applyAsInt(row.cells().values().stream()
                        .filter(cell -> cell.length() <= MAX_NAME_LENGTH)
                        .map(NormalizedKeys::normalize)
                        .collect(Collectors.toSet()));
    }

    /**
     * Returns the column names by index. A duplicate name gets its column number as a suffix, so that no cell is
     * overwritten.
     */
    static SortedMap<Integer, String> columnNames(Sheet.Row header) {
        SortedMap<Integer, String> columnNames = new TreeMap<>();
        Set<String> seen = new HashSet<>();
        header.cells().forEach((column, cell) -> {
            String name = cell.replace("\uFEFF", "").replace('\u00A0', ' ').strip();
            if (!name.isEmpty()) {
                columnNames.put(
                        column,
                        seen.add(NormalizedKeys.normalize(name))
                                ? name
                                : name + " (" + defaultColumnName(column) + ")");
            }
        });
        return columnNames;
    }

    static String defaultColumnName(int column) {
        return "column " + (column + 1);
    }
}
