package org.steelworks.data.read;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import java.io.ByteArrayInputStream;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.steelworks.core.digest.JsonErrorPosition;
import org.steelworks.data.read.arrow.ArrowSource;
import org.steelworks.data.read.office.OfficeReader;
import org.steelworks.data.read.office.OfficeText;
import org.steelworks.data.read.page.PageText;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.ReadOptions;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.data.read.sheet.SheetSource;
import org.steelworks.data.read.sheet.TableLayout;
import org.steelworks.data.read.sheet.WorkbookSource;
import org.steelworks.text.encoding.Encoding;
import org.steelworks.text.encoding.Transcoded;

/**
 * An open file and its records.
 *
 * @param records the record source. Closing it closes the file
 * @param bytesRead bytes read from disk so far
 */
public record OpenRecords(RecordSource records, LongSupplier bytesRead) {
    /**
     * Opens a file. Under the compatibility rules, a JSON array or Parquet table is first validated in full, because
     * Steel-LLM reads no records from such a file if any part is malformed.
     *
     * @param name the file name, whose extension selects the compression
     * @param columns the columns to read if the file is a table
     */
    public static OpenRecords open(
            Path path, String name, Container container, List<String> columns, ReadOptions reading) throws IOException {
        return open(path, name, container, columns, TableLayout.ofTexts(columns), reading);
    }

    /** Opens a file with a custom layout for CSV files and workbooks. */
    public static OpenRecords open(
            Path path, String name, Container container, List<String> columns, TableLayout layout, ReadOptions reading)
            throws IOException {
        if (reading.rules() == ReadingRules.COMPAT) {
            Optional<String> error =
                    switch (container) {
                        case ARRAY -> findArrayError(path, name);
                        case TABLE -> findTableError(path, columns, reading);
                        case LINES, PARAGRAPHS, ARCHIVE, VALUES, CSV, WHOLE, HTML, OFFICE, WORKBOOK, ARROW, WARC ->
                            Optional.empty();
                    };
            if (error.isPresent()) {
                return unreadable(error.get(), reading);
            }
        }
        if (container == Container.OFFICE) {
            return office(path, reading);
        }
        return container.isBinaryTable()
                ? table(path, container, columns, layout, reading)
                : stream(path, name, container, layout, reading);
    }

    private static OpenRecords office(Path path, ReadOptions reading) throws IOException {
        try {
            OfficeText document = OfficeReader.shared().read(path);
            return new OpenRecords(documentSource(document.text(), reading).withLosses(document.losses()), () -> 0);
        } catch (OfficeReader.NoText e) {
            return unreadable(e.getMessage(), reading);
        }
    }

    private static DocumentSource documentSource(String text, ReadOptions reading) {
        InputStream in = new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
        return new DocumentSource(in, reading.maxRecordBytes(), reading.maxChars());
    }

    private static OpenRecords table(
            Path path, Container container, List<String> columns, TableLayout layout, ReadOptions reading)
            throws IOException {
        try {
            if (container == Container.WORKBOOK) {
                return new OpenRecords(WorkbookSource.open(path, layout, reading.maxRecordBytes()), () -> 0);
            }
            if (container == Container.ARROW) {
                return arrow(path, new WantedColumns(columns), reading);
            }
            TableSource table = TableSource.open(path, columns, reading);
            return new OpenRecords(table, table::bytesRead);
        } catch (DamagedInput e) {
            return unreadable(e.getMessage(), reading);
        }
    }

    private static OpenRecords arrow(Path path, WantedColumns wanted, ReadOptions reading) throws IOException {
        ArrowSource table = ArrowSource.open(path, wanted::has, reading.maxRecordBytes());
        try {
            wanted.check(table.names());
            return new OpenRecords(table, table::bytesRead);
        } catch (DamagedInput e) {
            table.close();
            throw e;
        }
    }

    /** Reports an error that affects the whole file. Only the file's first byte range reports it. */
    private static OpenRecords unreadable(String problem, ReadOptions reading) {
        return new OpenRecords(new UnreadableSource(problem, reading.start() == 0), () -> 0);
    }

    private static OpenRecords stream(
            Path path, String name, Container container, TableLayout layout, ReadOptions reading) throws IOException {
        boolean splittable = container.isDivisible(name);
        boolean fromStart = reading.start() == 0;
        RawFile.CountingStream raw = RawFile.open(path, fromStart ? 0 : reading.start() - 1);
        try {
            InputStream content = content(name, raw, container, reading);
            long skipped = fromStart ? 0 : RawFile.skipToBoundary(content, reading.bytes() + 1) - 1;
            // Offsets in a compressed file do not correspond to offsets in its content.
            long stopAt = splittable ? reading.end() : Long.MAX_VALUE;
            long offset = reading.start() + skipped;
            int maxBytes = reading.maxRecordBytes();
            boolean reportBlank = reading.rules() == ReadingRules.COMPAT;
            RecordSource records =
                    switch (container) {
                        case LINES -> new LineSource(content, offset, stopAt, maxBytes, reportBlank);
                        case PARAGRAPHS ->
                            new ParagraphSource(new LineSource(content, offset, stopAt, maxBytes, false), maxBytes);
                        case ARRAY -> new ArraySource(content, maxBytes);
                        case VALUES -> new ValueSource(content, maxBytes);
                        case CSV -> SheetSource.csv(content, layout, maxBytes);
                        case WHOLE -> new DocumentSource(content, maxBytes, reading.maxChars());
                        case HTML -> page(content, reading);
                        case WARC -> new WarcSource(content, maxBytes);
                        case ARCHIVE ->
                            new LineSource(new ArchiveStream(content), offset, stopAt, maxBytes, reportBlank);
                        case TABLE, OFFICE, WORKBOOK, ARROW ->
                            throw new IllegalArgumentException(container + " is not read as a stream");
                    };
            return new OpenRecords(records, raw::count);
        } catch (IOException e) {
            raw.close();
            throw e;
        }
    }

    /**
     * Returns the decompressed content, transcoded to UTF-8. HTML and WARC content is not transcoded, because each page
     * is decoded separately later.
     */
    private static InputStream content(
            String name, RawFile.CountingStream raw, Container container, ReadOptions reading) {
        boolean lines = container == Container.LINES
                && reading.encoding() == Encoding.UTF_8
                && reading.rules() == ReadingRules.CORRECTED;
        if (lines || container == Container.WARC) {
            return RawFile.resuming(name, raw);
        }
        InputStream decompressed = RawFile.decompressed(name, raw);
        return container == Container.HTML ? decompressed : Transcoded.of(decompressed, reading.encoding());
    }

    private static RecordSource page(InputStream content, ReadOptions reading) throws IOException {
        try (content) {
            byte[] html = content.readNBytes(reading.maxRecordBytes() + 1);
            if (html.length > reading.maxRecordBytes()) {
                return new UnreadableSource(
                        "the page has more than " + reading.maxRecordBytes() + " bytes; split it", true);
            }
            String text = PageText.of(html, reading.encoding());
            return text.isEmpty()
                    ? new UnreadableSource(
                            "the page shows no text; if a script loads it, save the page from a browser", true)
                    : documentSource(text, reading);
        } catch (DamagedInput e) {
            return new UnreadableSource(e.getMessage(), true);
        }
    }

    private static Optional<String> findArrayError(Path path, String name) throws IOException {
        try (InputStream content = RawFile.decompressed(name, RawFile.open(path, 0));
                JsonParser parser = RecordParser.json().createParser(content)) {
            if (parser.nextToken() == null) {
                return Optional.of("the file holds no JSON");
            }
            parser.skipChildren();
            JsonToken trailingToken = parser.nextToken();
            return trailingToken == null
                    ? Optional.empty()
                    : Optional.of("the file has more data after its JSON value");
        } catch (DamagedInput e) {
            return Optional.of(e.getMessage());
        } catch (CharConversionException e) {
            return Optional.of("the file is not one JSON array: " + e.getMessage());
        } catch (JsonProcessingException e) {
            return Optional.of(
                    "the file is not one JSON array" + JsonErrorPosition.of(e) + ": " + e.getOriginalMessage());
        }
    }

    private static Optional<String> findTableError(Path path, List<String> columns, ReadOptions reading)
            throws IOException {
        try (TableSource table = TableSource.open(path, columns, reading)) {
            for (RawLine row = table.next(); row != null; row = table.next()) {
                if (table.isDamaged()) {
                    return Optional.of(row.problem());
                }
            }
            return Optional.empty();
        } catch (DamagedInput e) {
            return Optional.of(e.getMessage());
        }
    }
}
