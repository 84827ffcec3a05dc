package org.steelworks.data.read.sheet;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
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

    private HeaderRule() {}

    /**
     * Returns the index of the first row with the most known column names. If no row has any, returns {@link #NONE} if
     * the layout allows headerless tables, or else the first row with more than half as many cells as the fullest row.
     */
    static int findIndex(List<Sheet.Row> rows, TableLayout layout) {
        int bestIndex = NONE;
        int bestCount = 0;
        for (int i = 0; i < rows.size(); i++) {
            int knownNameCount = knownNameCount(rows.get(i), layout);
            // A data row can contain values that look like column names, such as "human" or "story".
            if (knownNameCount > bestCount && (bestIndex == NONE || !hasProse(rows.get(i)))) {
                bestIndex = i;
                bestCount = knownNameCount;
            }
        }
        if (bestIndex != NONE || !layout.defaultColumns().isEmpty()) {
            return bestIndex;
        }
        int maxCellCount =
                rows.stream().mapToInt(row -> row.cells().size()).max().orElse(0);
        for (int i = 0; i < rows.size(); i++) {
            if (2 * rows.get(i).cells().size() > maxCellCount) {
                return i;
            }
        }
        return NONE;
    }

    private static boolean hasProse(Sheet.Row row) {
        return row.cells().values().stream()
                .anyMatch(cell -> PROSE.matcher(cell).matches());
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
