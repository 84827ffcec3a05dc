package org.steelworks.data.read.sheet;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.steelworks.data.read.format.GenericReader;
import org.steelworks.text.chat.NormalizedKeys;

/**
 * The expected layout of a CSV file or worksheet.
 *
 * @param knownNameCounter counts the recognized column names among a row's normalized cells
 * @param defaultColumns the column names to use if no row has a recognized name. If empty, they are numbered
 * @param strict whether CSV cells keep their spaces, empty cells are fields, and CSV rows must be as wide as the header.
 *     CSV rows are then numbered by the line on which they start
 */
public record TableLayout(ToIntFunction<Set<String>> knownNameCounter, List<String> defaultColumns, boolean strict) {
    /**
     * Returns the layout for a table of texts or conversations. It recognizes the standard column names and the given
     * ones.
     */
    public static TableLayout ofTexts(Collection<String> columns) {
        Set<String> extraColumns =
                columns.stream().map(NormalizedKeys::normalize).collect(Collectors.toSet());
        return new TableLayout(
                names -> (int) names.stream()
                        .filter(name -> extraColumns.contains(name) || GenericReader.isKnown(name))
                        .count(),
                List.of(),
                false);
    }
}
