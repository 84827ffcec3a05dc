package org.steelworks.data.read;

import org.steelworks.data.read.record.RowBytes;

/** The cells of a table's column in the order of its rows. */
interface TableCells {
    /** Writes the current row's cell under the column's name, and advances to the next row. */
    void writeTo(RowBytes row);

    /** Bytes read from the file since the last call. */
    long takeBytesRead();
}
