package org.steelworks.data.read;

import java.util.List;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.text.chat.NormalizedKeys;

/**
 * The columns to read from a Parquet or Arrow file.
 *
 * @param names the column names, or empty for all. A name normalized by {@link NormalizedKeys} matches all its spellings
 */
record ColumnSelection(List<String> names) {
    boolean includes(String column) {
        return names.isEmpty() || names.contains(column) || names.contains(NormalizedKeys.normalize(column));
    }

    /** @throws DamagedInput if the table has none of the selected columns */
    void check(List<String> columns) throws DamagedInput {
        if (!names.isEmpty() && columns.stream().noneMatch(this::includes)) {
            throw new DamagedInput("the table has none of the columns " + names + " but " + columns);
        }
    }
}
