package org.steelworks.data.read;

import org.steelworks.data.read.record.RowBytes;

/** The cells of a table's column in the order of its rows. */
interface TableCells {
    /** Adds the cell of the current row, with the column's name, and goes to the next one. */
    void writeTo(RowBytes row);

    /** Bytes read from the file since the last call. */
    long takeBytesRead();
}
