package org.steelworks.data.read.sheet;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.commons.csv.CSVException;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVParser;
import org.apache.commons.csv.CSVRecord;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.text.StrictUtf8;

/** The rows of a CSV file in UTF-8. The parser sees one character per byte, so invalid bytes affect only their row. */
final class CsvSheet implements Sheet {
    /** The number of bytes used to detect the dialect. */
    private static final int PROBE_BYTES = 1 << 16;

    private static final String BYTE_ORDER_MARK = "\u00EF\u00BB\u00BF";
    /**
     * A placeholder for a carriage return inside a cell, so that the parser does not end the row there. It is outside
     * the byte range.
     */
    private static final char CR_PLACEHOLDER = '\u0100';
    /** The Markdown fence around a table that was copied from a chat or a README. */
    private static final Pattern CODE_FENCE = Pattern.compile("```(csv|tsv)?");

    private final BoundedLatin1Reader in;
    private final CSVParser parser;
    private final Iterator<CSVRecord> rows;
    private final CsvDialect dialect;
    private final boolean numberByLine;
    private long position;

    private CsvSheet(BoundedLatin1Reader in, CSVParser parser, CsvDialect dialect, boolean numberByLine) {
        this.in = in;
        this.parser = parser;
        this.rows = parser.iterator();
        this.dialect = dialect;
        this.numberByLine = numberByLine;
    }

    /**
     * Opens a CSV file and detects its dialect.
     *
     * @param maxRowBytes the maximum row size, in bytes
     * @param exact whether to number rows by file line, and to keep the spaces around cells unless the dialect is
     *     padded
     */
    static CsvSheet open(InputStream content, int maxRowBytes, boolean exact) throws IOException {
        BufferedInputStream in = new BufferedInputStream(content, 2 * PROBE_BYTES);
        in.mark(PROBE_BYTES + 1);
        byte[] bytes = new byte[PROBE_BYTES];
        int length = 0;
        try {
            for (int read = in.read(bytes); read > 0; read = in.read(bytes, length, bytes.length - length)) {
                length += read;
            }
        } catch (DamagedInput e) {
            // The error is reported later, when the rows are read.
        }
        in.reset();
        String sample = new String(bytes, 0, length, StandardCharsets.ISO_8859_1);
        int bomLength = sample.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK.length() : 0;
        in.skipNBytes(bomLength);
        CsvDialect dialect = CsvDialect.of(sample.substring(bomLength));
        CSVFormat format = CSVFormat.Builder.create()
                .setDelimiter(dialect.separator() == '"' || dialect.separator() == '\r' ? ',' : dialect.separator())
                .setQuote('"')
                .setTrailingData(true)
                .setIgnoreSurroundingSpaces(!exact || dialect.padded())
                .setIgnoreEmptyLines(false)
                .get();
        BoundedLatin1Reader characters = new BoundedLatin1Reader(in, maxRowBytes, !dialect.crEndsRows());
        Reader cells = exact || dialect.width() == 1
                ? characters
                : new LiteralQuoteReader(
                        characters, new QuoteRule(format.getDelimiterString().charAt(0), dialect.width()));
        return new CsvSheet(characters, CSVParser.parse(cells, format), dialect, exact);
    }

    @Override
    public boolean isTabSeparated() {
        return dialect.separator() == '\t';
    }

    @Override
    public Row next() throws IOException {
        long before = position;
        position = numberByLine ? parser.getCurrentLineNumber() + 1 : position + 1;
        in.beginRow();
        try {
            if (!rows.hasNext()) {
                position = before;
                return null;
            }
            return row(rows.next());
        } catch (UncheckedIOException e) {
            if (e.getCause() instanceof CSVException) {
                throw new DamagedInput("a quoted field is not closed, so the rest was not read; add the missing \"");
            }
            throw e.getCause();
        }
    }

    private Row row(CSVRecord record) {
        SortedMap<Integer, String> cells = new TreeMap<>();
        String problem = "";
        boolean isMarkup = (dialect.hasSepLine() && position == 1)
                || (record.size() == 1 && CODE_FENCE.matcher(record.get(0)).matches());
        for (int i = 0; i < record.size() && !isMarkup; i++) {
            byte[] bytes = record.get(i)
                    .replace(CR_PLACEHOLDER, '\r')
                    .replace(LiteralQuoteReader.PLACEHOLDER, '"')
                    .getBytes(StandardCharsets.ISO_8859_1);
            if (bytes.length > 0) {
                try {
                    cells.put(i, StrictUtf8.decode(bytes));
                } catch (CharacterCodingException e) {
                    cells.put(i, new String(bytes, StandardCharsets.UTF_8));
                    problem = RecordParser.NOT_UTF8;
                }
            }
        }
        return new Row(position, record.size(), cells, problem);
    }

    @Override
    public long position() {
        return position;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }

    /** Maps each byte to one character. It limits the row size, so that an unclosed quote cannot exhaust memory. */
    private static final class BoundedLatin1Reader extends Reader {
        private final BufferedInputStream in;
        private final int maxRowBytes;
        private final boolean hidesCr;
        private final byte[] bytes = new byte[1 << 13];
        private long rowBytes;

        BoundedLatin1Reader(BufferedInputStream in, int maxRowBytes, boolean hidesCr) {
            this.in = in;
            this.maxRowBytes = maxRowBytes;
            this.hidesCr = hidesCr;
        }

        void beginRow() {
            rowBytes = 0;
        }

        @Override
        public int read(char[] into, int from, int length) throws IOException {
            int count = in.read(bytes, 0, Math.min(length, bytes.length));
            for (int i = 0; i < count; i++) {
                boolean hidden = hidesCr && bytes[i] == '\r' && !endsLine(i + 1 < count ? bytes[i + 1] & 0xFF : peek());
                into[from + i] = hidden ? CR_PLACEHOLDER : (char) (bytes[i] & 0xFF);
            }
            rowBytes += Math.max(0, count);
            if (rowBytes > maxRowBytes + (long) PROBE_BYTES) {
                throw new DamagedInput("a row has more than " + maxRowBytes
                        + " bytes; a quotation mark is probably not closed, and the rest was not read");
            }
            return count;
        }

        private static boolean endsLine(int afterCr) {
            return afterCr == '\n' || afterCr < 0;
        }

        private int peek() throws IOException {
            in.mark(1);
            int next = in.read();
            in.reset();
            return next;
        }

        @Override
        public void close() throws IOException {
            in.close();
        }
    }
}
