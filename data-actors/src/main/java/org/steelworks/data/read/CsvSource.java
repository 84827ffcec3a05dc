package org.steelworks.data.read;

import java.io.BufferedReader;
import java.io.FilterReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVParser;
import org.apache.commons.csv.CSVRecord;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.data.read.record.RowBytes;

/**
 * Rows of a text table as JSON objects with the names of its header. Bytes are taken for characters one by one, so that damage
 * in a row stays to be seen by whoever decodes it. Not thread-safe.
 */
final class CsvSource implements RecordSource {
    /** Bytes that are looked at for the separator. */
    private static final int LOOKED_AT = 1 << 16;
    /** Rows among which the header is; titles and notes may stand above it. */
    private static final int HEADER_WITHIN = 10;

    private final Limited in;
    private final Iterator<CSVRecord> rows;
    private final int longest;
    private final List<Row> ahead = new ArrayList<>();
    private List<String> header;
    private long row;
    private long blank;
    private long records;
    private boolean ended;

    /** The cells of a row, and its number in the table. */
    private record Row(long number, List<String> cells) {}

    private CsvSource(Limited in, CSVParser parser, int longest) {
        this.in = in;
        this.rows = parser.iterator();
        this.longest = longest;
    }

    /** @param longest longest row read, in bytes */
    static CsvSource open(InputStream in, int longest) throws IOException {
        BufferedReader reader =
                new BufferedReader(new InputStreamReader(in, StandardCharsets.ISO_8859_1), 2 * LOOKED_AT);
        reader.mark(LOOKED_AT);
        char[] start = new char[LOOKED_AT];
        int length = 0;
        try {
            for (int read = reader.read(start); read > 0; read = reader.read(start, length, start.length - length)) {
                length += read;
            }
        } catch (DamagedInput e) {
            // Reading the rows tells it again.
        }
        reader.reset();
        CSVFormat format = CSVFormat.Builder.create()
                .setDelimiter(SeparatorRule.of(new String(start, 0, length)))
                .setQuote('"')
                .setLenientEof(true)
                .setTrailingData(true)
                // "1, text" as people type it
                .setIgnoreSurroundingSpaces(true)
                .setIgnoreEmptyLines(false)
                .get();
        Limited limited = new Limited(reader, longest);
        return new CsvSource(limited, CSVParser.parse(limited, format), longest);
    }

    @Override
    public RawLine next() throws IOException {
        try {
            if (header == null) {
                findHeader();
            }
            Row next = ahead.isEmpty() ? read() : ahead.remove(0);
            return next == null ? null : record(next);
        } catch (DamagedInput e) {
            ended = true;
            return new RawLine(++row, records++, new byte[0], e.getMessage(), true);
        }
    }

    private void findHeader() throws IOException {
        for (Row next = read(); next != null; next = read()) {
            ahead.add(next);
            if (CsvHeader.isKnown(next.cells()) || ahead.size() == HEADER_WITHIN) {
                break;
            }
        }
        int at = CsvHeader.place(ahead.stream().map(Row::cells).toList());
        header = at < 0 ? List.of() : CsvHeader.names(ahead.get(at).cells());
        ahead.subList(0, at + 1).clear();
    }

    /** The next row that is not empty; null behind the last. */
    private Row read() throws IOException {
        while (!ended) {
            in.begin();
            try {
                if (!rows.hasNext()) {
                    ended = true;
                    return null;
                }
                row++;
                List<String> cells = rows.next().toList();
                if (cells.stream().anyMatch(cell -> !cell.isBlank())) {
                    return new Row(row, cells);
                }
                blank++;
            } catch (UncheckedIOException e) {
                if (e.getCause() instanceof DamagedInput damaged) {
                    throw damaged;
                }
                throw new DamagedInput("the table cannot be read from here on ("
                        + e.getCause().getMessage() + "); a quotation mark is probably missing");
            }
        }
        return null;
    }

    private RawLine record(Row of) {
        List<String> cells = of.cells();
        RowBytes bytes = new RowBytes(longest);
        bytes.begin();
        for (int i = 0; i < cells.size(); i++) {
            if (!cells.get(i).isEmpty()) {
                String name = i < header.size() && !header.get(i).isEmpty() ? header.get(i) : "column " + (i + 1);
                bytes.key(name);
                bytes.string(cells.get(i).getBytes(StandardCharsets.ISO_8859_1));
            }
        }
        byte[] json = bytes.end();
        return new RawLine(of.number(), records++, json, "", false);
    }

    @Override
    public long lines() {
        return row;
    }

    @Override
    public long blankLines() {
        return blank;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }

    /** Ends a row that is too long before it fills the memory: one whose quotation mark is never closed. */
    private static final class Limited extends FilterReader {
        private final long longest;
        private long read;

        Limited(Reader in, int longest) {
            super(in);
            this.longest = longest;
        }

        void begin() {
            read = 0;
        }

        @Override
        public int read() throws IOException {
            int c = super.read();
            counted(c < 0 ? 0 : 1);
            return c;
        }

        @Override
        public int read(char[] into, int from, int length) throws IOException {
            int count = super.read(into, from, length);
            counted(Math.max(0, count));
            return count;
        }

        private void counted(int characters) throws DamagedInput {
            read += characters;
            if (read > longest + (long) LOOKED_AT) {
                throw new DamagedInput("a row has more than " + longest
                        + " bytes; a quotation mark is probably not closed, and the rest was not read");
            }
        }
    }
}
