package org.steelworks.checkpoint.huggingface;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Reads a stored matrix that consists of equal parts side by side, as if each part were a matrix of its own. It holds
 * at most 4 MiB, or one row.
 *
 * <p>Reading whole rows for each part would take one pass over the file for each. So a part's piece of a row is read
 * alone, with two exceptions. Rows that were never read are read whole, so that the disk sees one sequential pass and
 * the pieces come from the page cache. Rows are also read whole if two parts ask for them in turn. Not thread-safe.
 */
final class ColumnReader {
    private static final int BAND_BYTES = 4 << 20;

    /** Fills a buffer with bytes of the whole matrix. */
    interface Matrix {
        void read(long offset, ByteBuffer out) throws IOException;
    }

    private final Matrix matrix;
    private final long rows;
    private final int pieceBytes;
    private final int rowBytes;

    /** Whole rows from {@link #bandStart} on, up to the buffer's limit. */
    private final ByteBuffer band;

    private long bandStart;
    private long firstUnreadRow;
    private long previousRow = -1;
    private int previousPart;

    /** @param pieceBytes the size of one row of one part */
    ColumnReader(Matrix matrix, long rows, int parts, int pieceBytes) {
        this.matrix = matrix;
        this.rows = rows;
        this.pieceBytes = pieceBytes;
        this.rowBytes = Math.multiplyExact(parts, pieceBytes);
        int bandRows = (int) Math.min(rows, Math.max(1, BAND_BYTES / rowBytes));
        this.band = ByteBuffer.allocateDirect(bandRows * rowBytes).limit(0);
    }

    /** Fills {@code out} up to its limit with the bytes of a part from {@code offset} on. */
    void read(int part, long offset, ByteBuffer out) throws IOException {
        long end = offset + out.remaining();
        if (offset < 0 || end > rows * pieceBytes) {
            throw new IllegalArgumentException(
                    "bytes " + offset + " to " + end + " are not inside part " + part + " of " + rows + " rows");
        }
        long firstRow = offset / pieceBytes;
        long endRow = (end + pieceBytes - 1) / pieceBytes;
        boolean inTurn = firstRow == previousRow && part != previousPart && endRow - firstRow <= bandRows();
        previousRow = firstRow;
        previousPart = part;
        for (long next = offset; next < end; ) {
            long row = next / pieceBytes;
            int inRow = part * pieceBytes + (int) (next % pieceBytes);
            int count = (int) Math.min(pieceBytes - next % pieceBytes, end - next);
            if (!holds(row) && (inTurn || row == firstUnreadRow)) {
                load(row);
            }
            if (holds(row)) {
                out.put(out.position(), band, (int) (row - bandStart) * rowBytes + inRow, count);
            } else {
                matrix.read(row * rowBytes + inRow, out.slice(out.position(), count));
            }
            out.position(out.position() + count);
            next += count;
        }
    }

    private int bandRows() {
        return band.capacity() / rowBytes;
    }

    private boolean holds(long row) {
        return row >= bandStart && (row - bandStart) * rowBytes < band.limit();
    }

    private void load(long row) throws IOException {
        int count = (int) Math.min(bandRows(), rows - row);
        // The band stays empty if the read fails.
        matrix.read(row * rowBytes, band.limit(0).duplicate().limit(count * rowBytes));
        band.limit(count * rowBytes);
        bandStart = row;
        if (row <= firstUnreadRow) {
            firstUnreadRow = Math.max(firstUnreadRow, row + count);
        }
    }
}
