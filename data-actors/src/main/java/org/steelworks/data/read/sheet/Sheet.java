package org.steelworks.data.read.sheet;

import java.io.Closeable;
import java.io.IOException;
import java.util.SortedMap;

/** The rows of a grid of text cells, in order. Not thread-safe. */
interface Sheet extends Closeable {
    /** The row width reported for file formats that omit empty cells. */
    int UNKNOWN_WIDTH = -1;

    /**
     * A table row.
     *
     * @param number the 1-based row number, as shown in a spreadsheet program
     * @param width the number of fields including empty ones, or {@link #UNKNOWN_WIDTH}
     * @param cells the non-empty cells, keyed by 0-based column index
     * @param problem an error message, or empty if the row is valid
     */
    record Row(long number, int width, SortedMap<Integer, String> cells, String problem) {
        boolean isBlank() {
            return problem.isEmpty() && cells.values().stream().allMatch(String::isBlank);
        }
    }

    /**
     * The next row, or null after the last one.
     *
     * @throws org.steelworks.data.read.record.DamagedInput if the rest cannot be read
     */
    Row next() throws IOException;

    /** The number of the row that is being read, or else of the last one. */
    long position();

    default boolean isTabSeparated() {
        return false;
    }
}
