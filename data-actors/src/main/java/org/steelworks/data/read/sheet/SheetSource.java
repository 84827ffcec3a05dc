package org.steelworks.data.read.sheet;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.DeclaredColumns;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.data.read.record.RowBytes;

/** Reads the rows of a CSV file or worksheet as JSON objects that map column names to strings. Not thread-safe. */
public final class SheetSource implements RecordSource {
    /** The number of non-blank rows searched for the header. */
    private static final int HEADER_SEARCH_ROWS = 20;
    /** The header search stops after buffering this many characters. */
    private static final int HEADER_SEARCH_CHARS = 1 << 20;

    private static final int EXCERPT_LENGTH = 40;

    private final Sheet sheet;
    private final TableLayout layout;
    private final int maxRowBytes;
    private final RowBytes bytes;
    private final List<Sheet.Row> bufferedRows = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();
    private SortedMap<Integer, String> columnNames;
    /** The header row, or null if the table has none. */
    private Sheet.Row header;

    private String readError = "";
    private boolean ended;
    private long blankRows;
    private long records;
    private long repeatedHeaders;

    SheetSource(Sheet sheet, TableLayout layout, int maxRowBytes) {
        this.sheet = sheet;
        this.layout = layout;
        this.maxRowBytes = maxRowBytes;
        this.bytes = new RowBytes(maxRowBytes);
    }

    /**
     * Opens a CSV file.
     *
     * @param content the UTF-8 content
     * @param maxRowBytes the maximum row size, in bytes
     */
    public static RecordSource csv(InputStream content, TableLayout layout, int maxRowBytes) throws IOException {
        return new SheetSource(CsvSheet.open(content, maxRowBytes, layout.strict()), layout, maxRowBytes);
    }

    /** The number of header names that the layout recognizes. */
    int knownNameCount() throws IOException {
        findHeader();
        return header == null ? 0 : HeaderRule.knownNameCount(header, layout);
    }

    /** Whether the sheet has no cells and no read error. Valid before the first record is read. */
    boolean isEmpty() throws IOException {
        findHeader();
        return header == null && bufferedRows.isEmpty() && readError.isEmpty();
    }

    /** Bytes in the cells of the last record, even if it was too long. */
    long lastLength() {
        return bytes.length();
    }

    @Override
    public RawLine next() throws IOException {
        findHeader();
        for (Sheet.Row row = nextRow(); row != null; row = nextRow()) {
            if (header == null || header.cells().size() < 2 || !row.cells().equals(header.cells())) {
                return record(row);
            }
            repeatedHeaders++;
        }
        String problem = readError;
        readError = "";
        return problem.isEmpty() ? null : new RawLine(sheet.position(), records++, new byte[0], problem, true);
    }

    private Sheet.Row nextRow() throws IOException {
        return bufferedRows.isEmpty() ? read() : bufferedRows.remove(0);
    }

    private void findHeader() throws IOException {
        if (columnNames != null) {
            return;
        }
        long characters = 0;
        while (bufferedRows.size() < HEADER_SEARCH_ROWS && characters < HEADER_SEARCH_CHARS) {
            Sheet.Row row = read();
            if (row == null) {
                break;
            }
            bufferedRows.add(row);
            characters +=
                    row.cells().values().stream().mapToLong(String::length).sum();
        }
        int headerIndex = HeaderRule.findIndex(bufferedRows, layout);
        if (headerIndex == HeaderRule.NONE) {
            columnNames = new TreeMap<>();
            layout.defaultColumns().forEach(name -> columnNames.put(columnNames.size(), name));
            if (columnNames.isEmpty()
                    && !bufferedRows.isEmpty()
                    && !bufferedRows.get(0).cells().isEmpty()) {
                numberColumns(bufferedRows.get(0));
            }
            return;
        }
        header = bufferedRows.get(headerIndex);
        columnNames = HeaderRule.columnNames(header);
        if (headerIndex > 0) {
            String text = String.join(" ", bufferedRows.get(0).cells().values()).replaceAll("\\p{Cc}", " ");
            int shown = Math.min(EXCERPT_LENGTH, text.codePointCount(0, text.length()));
            notes.add(skippedRowsMessage(headerIndex) + " above the header: \""
                    + text.substring(0, text.offsetByCodePoints(0, shown)) + "\"");
        }
        bufferedRows.subList(0, headerIndex + 1).clear();
    }

    private void numberColumns(Sheet.Row first) {
        for (int column = 0; column < Math.max(first.width(), first.cells().lastKey() + 1); column++) {
            columnNames.put(column, HeaderRule.defaultColumnName(column));
        }
        notes.add("the first row is an example and not a header, so the columns are named column 1 to column "
                + columnNames.size());
    }

    public boolean isTabSeparated() {
        return sheet.isTabSeparated();
    }

    @Override
    public DeclaredColumns declaredColumns() {
        return columnNames == null
                ? DeclaredColumns.NONE
                : new DeclaredColumns(List.copyOf(columnNames.values()), Map.of(), Set.of());
    }

    private static String skippedRowsMessage(long count) {
        return "skipped " + count + (count == 1 ? " row" : " rows");
    }

    /** The next row that is not blank, or null after the last one. */
    private Sheet.Row read() throws IOException {
        try {
            while (!ended) {
                Sheet.Row row = sheet.next();
                ended = row == null;
                if (row != null && !row.isBlank()) {
                    return row;
                }
                blankRows += ended ? 0 : 1;
            }
        } catch (DamagedInput e) {
            ended = true;
            readError = e.getMessage();
        }
        return null;
    }

    private RawLine record(Sheet.Row row) {
        SortedMap<Integer, String> cells = row.cells();
        if (layout.strict()) {
            cells = new TreeMap<>(cells);
            for (int column : columnNames.keySet()) {
                cells.putIfAbsent(column, "");
            }
        }
        bytes.begin();
        cells.forEach((column, cell) -> {
            String name = columnNames.get(column);
            bytes.key(name == null ? HeaderRule.defaultColumnName(column) : name);
            bytes.string(cell.getBytes(StandardCharsets.UTF_8));
        });
        byte[] json = bytes.end();
        String problem = !row.problem().isEmpty()
                ? row.problem()
                : bytes.length() > maxRowBytes
                        ? "the row has " + bytes.length() + " bytes, more than " + maxRowBytes
                        : widthError(row);
        return new RawLine(row.number(), records++, problem.isEmpty() ? json : RawLine.excerpt(json), problem, false);
    }

    /**
     * Returns an error message if the row has the wrong number of fields, or else an empty string. An unquoted
     * separator shifts the following cells into the wrong columns.
     */
    private String widthError(Sheet.Row row) {
        int width = header == null ? columnNames.size() : header.width();
        boolean widthKnown = row.width() != Sheet.UNKNOWN_WIDTH;
        boolean overflows = width != Sheet.UNKNOWN_WIDTH
                && row.cells().tailMap(width).values().stream().anyMatch(cell -> !cell.isBlank());
        String messagePrefix = "has " + (widthKnown ? row.width() : row.cells().lastKey() + 1) + " fields, ";
        if (header == null) {
            return overflows || (widthKnown && row.width() < width)
                    ? messagePrefix + "a row is " + String.join(", ", columnNames.values())
                            + ", or the first row names the columns"
                    : "";
        }
        return overflows || (layout.strict() && row.width() != width)
                ? messagePrefix + "the first row names " + width + "; quote fields that hold separators"
                : "";
    }

    @Override
    public List<String> notes() {
        List<String> all = new ArrayList<>(notes);
        if (repeatedHeaders > 0) {
            all.add(skippedRowsMessage(repeatedHeaders) + " with a copy of the header");
        }
        return all;
    }

    @Override
    public long lines() {
        return sheet.position();
    }

    @Override
    public long blankLines() {
        return blankRows;
    }

    @Override
    public void close() throws IOException {
        sheet.close();
    }
}
