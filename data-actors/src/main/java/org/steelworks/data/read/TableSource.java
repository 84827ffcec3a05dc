package org.steelworks.data.read;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.apache.parquet.format.ColumnChunk;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.RowGroup;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.DeclaredColumns;
import org.steelworks.data.read.record.ExpansionLimit;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.ReadOptions;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.data.read.record.RowBytes;

/**
 * Reads the rows of a Parquet file as JSON objects. A row group belongs to the byte range in which it starts. After a
 * corruption, the rest of the row group is lost and reading resumes at the next group. Only one page per column is held
 * in memory.
 */
final class TableSource implements RecordSource {
    /** The page size limit, as a multiple of the record size limit. */
    private static final int PAGE_SIZE_FACTOR = 4;

    /** A row group that declares more rows is corrupt, and could overflow the row counter. */
    private static final long MAX_ROWS_PER_GROUP = 1L << 40;

    private final FileChannel file;
    private final List<TableFooter.Column> columns;
    private final String createdBy;
    private final DeclaredColumns declaredColumns;
    private final Iterator<RowGroup> groups;
    private final int maxRowBytes;
    private final long maxDecompressedBytes;
    private final RowBytes row;
    private List<TableCells> columnReaders = List.of();
    private long rowsLeft;
    private boolean damaged;
    private boolean ended;
    private long rows;
    private long records;
    private long decompressedBytes;
    private long bytesRead;

    private TableSource(FileChannel file, TableFooter footer, List<TableFooter.Column> columns, ReadOptions options)
            throws IOException {
        this.file = file;
        this.columns = columns;
        this.declaredColumns = footer.declaredColumns();
        this.createdBy = footer.metadata().getCreated_by();
        this.groups = groups(footer, file.size(), options).iterator();
        this.maxRowBytes = options.maxRecordBytes();
        this.maxDecompressedBytes = ExpansionLimit.of(file.size());
        this.row = new RowBytes(maxRowBytes);
    }

    /**
     * Opens a byte range of a table.
     *
     * @param columnNames the columns to read if present, or empty for all columns
     * @throws DamagedInput if no row can be read
     */
    static TableSource open(Path path, List<String> columnNames, ReadOptions options) throws IOException {
        FileChannel file = FileChannel.open(path, StandardOpenOption.READ);
        try {
            TableFooter footer = TableFooter.read(file);
            return new TableSource(file, footer, columns(footer, columnNames), options);
        } catch (IOException e) {
            file.close();
            throw e;
        }
    }

    private static List<TableFooter.Column> columns(TableFooter footer, List<String> columnNames) throws DamagedInput {
        ColumnSelection selection = new ColumnSelection(columnNames);
        selection.check(footer.names());
        return footer.columns().stream()
                .filter(column -> selection.includes(column.name()))
                .toList();
    }

    private static List<RowGroup> groups(TableFooter footer, long fileBytes, ReadOptions options) throws DamagedInput {
        List<RowGroup> groups = new ArrayList<>();
        for (RowGroup group : footer.metadata().getRow_groups()) {
            long start = fileBytes;
            for (ColumnChunk chunk : group.getColumns()) {
                if (chunk.getMeta_data() == null) {
                    throw new DamagedInput("the Parquet file keeps its data elsewhere, or encrypted");
                }
                start = Math.min(start, ParquetPageReader.start(chunk.getMeta_data()));
            }
            long clampedStart = Math.max(0, Math.min(start, fileBytes - 1));
            if (clampedStart >= options.start() && clampedStart < options.end()) {
                groups.add(group);
            }
        }
        return groups;
    }

    @Override
    public RawLine next() throws IOException {
        if (ended) {
            return null;
        }
        try {
            while (rowsLeft == 0) {
                if (!groups.hasNext()) {
                    return null;
                }
                openRowGroup(groups.next());
            }
            row.begin();
            for (TableCells column : columnReaders) {
                column.writeTo(row);
            }
        } catch (DamagedInput e) {
            return skipRowGroup(e.getMessage());
        } catch (UncheckedIOException e) {
            if (e.getCause() instanceof DamagedInput damage) {
                return skipRowGroup(damage.getMessage());
            }
            throw e.getCause();
        } catch (RuntimeException e) {
            // The decoders throw many kinds of exceptions on corrupt bytes.
            return skipRowGroup("the row group is damaged");
        }
        return finishRow();
    }

    /** Whether any corruption has been found so far. An oversized row does not count. */
    boolean isDamaged() {
        return damaged;
    }

    /** Bytes of pages read from the file. */
    long bytesRead() {
        columnReaders.forEach(column -> bytesRead += column.takeBytesRead());
        return bytesRead;
    }

    @Override
    public DeclaredColumns declaredColumns() {
        return declaredColumns;
    }

    @Override
    public long lines() {
        return rows;
    }

    @Override
    public long blankLines() {
        return 0;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    private void openRowGroup(RowGroup group) throws IOException {
        bytesRead();
        columnReaders = List.of();
        if (group.getNum_rows() < 0 || group.getNum_rows() > MAX_ROWS_PER_GROUP) {
            throw new DamagedInput("the row group is damaged (it has " + group.getNum_rows() + " rows)");
        }
        rowsLeft = group.getNum_rows();
        if (rowsLeft == 0) {
            return;
        }
        List<TableCells> readers = new ArrayList<>();
        for (TableFooter.Column column : columns) {
            if (!column.isFlat()) {
                readers.add(
                        new NestedColumnReader(file, column, path -> chunk(group, path), createdBy, maxPageBytes()));
                continue;
            }
            ColumnMetaData chunk = chunk(group, List.of(column.name()));
            if (chunk.getNum_values() != rowsLeft) {
                throw new DamagedInput("column \"" + column.name() + "\" has " + chunk.getNum_values() + " values for "
                        + rowsLeft + " rows");
            }
            readers.add(new TableColumn(file, column, chunk, createdBy, maxPageBytes()));
        }
        columnReaders = readers;
    }

    private int maxPageBytes() {
        return (int) Math.min(Integer.MAX_VALUE, (long) PAGE_SIZE_FACTOR * Math.max(maxRowBytes, 1 << 20));
    }

    private static ColumnMetaData chunk(RowGroup group, List<String> path) throws DamagedInput {
        for (ColumnChunk chunk : group.getColumns()) {
            if (chunk.getMeta_data().getPath_in_schema().equals(path)) {
                return chunk.getMeta_data();
            }
        }
        throw new DamagedInput("a row group lacks column \"" + String.join(".", path) + "\"");
    }

    private RawLine finishRow() {
        rows++;
        rowsLeft--;
        byte[] bytes = row.end();
        decompressedBytes += bytes.length;
        if (decompressedBytes > maxDecompressedBytes) {
            ended = true;
            damaged = true;
            return errorRecord(
                    rows,
                    bytes,
                    "the file unpacks to more than " + ExpansionLimit.RATIO + " times its size; the rest was not read",
                    true);
        }
        return row.length() > maxRowBytes
                ? errorRecord(rows, bytes, "the row has " + row.length() + " bytes, more than " + maxRowBytes, false)
                : new RawLine(rows, records++, bytes, "", false);
    }

    private RawLine skipRowGroup(String problem) {
        damaged = true;
        long first = rows + 1;
        rows += rowsLeft;
        String message = problem + "; " + rowsLeft + " rows from here to the end of the row group were not read";
        rowsLeft = 0;
        columnReaders = List.of();
        return errorRecord(first, new byte[0], message, false);
    }

    private RawLine errorRecord(long number, byte[] bytes, String problem, boolean last) {
        return new RawLine(number, records++, RawLine.excerpt(bytes), problem, last);
    }
}
