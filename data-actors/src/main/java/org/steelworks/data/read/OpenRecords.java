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
import org.steelworks.core.digest.JsonPlace;
import org.steelworks.data.read.arrow.ArrowSource;
import org.steelworks.data.read.office.OfficeReader;
import org.steelworks.data.read.office.OfficeText;
import org.steelworks.data.read.page.PageText;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.Reading;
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
    public static OpenRecords open(Path path, String name, Container container, List<String> columns, Reading reading)
            throws IOException {
        return open(path, name, container, columns, TableLayout.ofTexts(columns), reading);
    }

    /** Opens a file with a custom layout for CSV files and workbooks. */
    public static OpenRecords open(
            Path path, String name, Container container, List<String> columns, TableLayout layout, Reading reading)
            throws IOException {
        if (reading.rules() == ReadingRules.COMPAT) {
            Optional<String> fault =
                    switch (container) {
                        case ARRAY -> arrayFault(path, name);
                        case TABLE -> tableFault(path, columns, reading);
                        case LINES, PARAGRAPHS, ARCHIVE, VALUES, CSV, WHOLE, HTML, OFFICE, WORKBOOK, ARROW, WARC ->
                            Optional.empty();
                    };
            if (fault.isPresent()) {
                return unreadable(fault.get(), reading);
            }
        }
        if (container == Container.OFFICE) {
            return office(path, reading);
        }
        return container.isBinaryTable()
                ? table(path, container, columns, layout, reading)
                : stream(path, name, container, layout, reading);
    }

    private static OpenRecords office(Path path, Reading reading) throws IOException {
        try {
            OfficeText document = OfficeReader.shared().read(path);
            return new OpenRecords(words(document.text(), reading).losing(document.losses()), () -> 0);
        } catch (OfficeReader.NoText e) {
            return unreadable(e.getMessage(), reading);
        }
    }

    private static DocumentSource words(String text, Reading reading) {
        InputStream in = new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
        return new DocumentSource(in, reading.longest(), reading.characters());
    }

    private static OpenRecords table(
            Path path, Container container, List<String> columns, TableLayout layout, Reading reading)
            throws IOException {
        try {
            if (container == Container.WORKBOOK) {
                return new OpenRecords(WorkbookSource.open(path, layout, reading.longest()), () -> 0);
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

    private static OpenRecords arrow(Path path, WantedColumns wanted, Reading reading) throws IOException {
        ArrowSource table = ArrowSource.open(path, wanted::has, reading.longest());
        try {
            wanted.check(table.names());
            return new OpenRecords(table, table::bytesRead);
        } catch (DamagedInput e) {
            table.close();
            throw e;
        }
    }

    /** Reports an error that affects the whole file. Only the file's first byte range reports it. */
    private static OpenRecords unreadable(String problem, Reading reading) {
        return new OpenRecords(new UnreadableSource(problem, reading.start() == 0), () -> 0);
    }

    private static OpenRecords stream(Path path, String name, Container container, TableLayout layout, Reading reading)
            throws IOException {
        boolean divisible = container.isDivisible(name);
        boolean fromStart = reading.start() == 0;
        RawFile.Counted packed = RawFile.open(path, fromStart ? 0 : reading.start() - 1);
        try {
            InputStream content = content(name, packed, container, reading);
            long skipped = fromStart ? 0 : RawFile.skipToBorder(content, reading.bytes() + 1) - 1;
            // Offsets in a compressed file do not correspond to offsets in its content.
            long stopAt = divisible ? reading.end() : Long.MAX_VALUE;
            long offset = reading.start() + skipped;
            int longest = reading.longest();
            boolean reportBlank = reading.rules() == ReadingRules.COMPAT;
            RecordSource records =
                    switch (container) {
                        case LINES -> new LineSource(content, offset, stopAt, longest, reportBlank);
                        case PARAGRAPHS ->
                            new ParagraphSource(new LineSource(content, offset, stopAt, longest, false), longest);
                        case ARRAY -> new ArraySource(content, longest);
                        case VALUES -> new ValueSource(content, longest);
                        case CSV -> SheetSource.csv(content, layout, longest);
                        case WHOLE -> new DocumentSource(content, longest, reading.characters());
                        case HTML -> page(content, reading);
                        case WARC -> new WarcSource(content, longest);
                        case ARCHIVE ->
                            new LineSource(new ArchiveStream(content), offset, stopAt, longest, reportBlank);
                        case TABLE, OFFICE, WORKBOOK, ARROW ->
                            throw new IllegalArgumentException(container + " is not read as a stream");
                    };
            return new OpenRecords(records, packed::count);
        } catch (IOException e) {
            packed.close();
            throw e;
        }
    }

    /** Pages and crawls are decoded later, and everything else becomes UTF-8 here. */
    private static InputStream content(String name, RawFile.Counted packed, Container container, Reading reading) {
        boolean lines = container == Container.LINES
                && reading.encoding() == Encoding.UTF_8
                && reading.rules() == ReadingRules.CORRECTED;
        if (lines || container == Container.WARC) {
            return RawFile.resuming(name, packed);
        }
        InputStream unpacked = RawFile.unpacked(name, packed);
        return container == Container.HTML ? unpacked : Transcoded.of(unpacked, reading.encoding());
    }

    private static RecordSource page(InputStream content, Reading reading) throws IOException {
        try (content) {
            byte[] html = content.readNBytes(reading.longest() + 1);
            if (html.length > reading.longest()) {
                return new UnreadableSource("the page has more than " + reading.longest() + " bytes; split it", true);
            }
            String text = PageText.of(html, reading.encoding());
            return text.isEmpty()
                    ? new UnreadableSource(
                            "the page shows no text; if a script loads it, save the page from a browser", true)
                    : words(text, reading);
        } catch (DamagedInput e) {
            return new UnreadableSource(e.getMessage(), true);
        }
    }

    private static Optional<String> arrayFault(Path path, String name) throws IOException {
        try (InputStream content = RawFile.unpacked(name, RawFile.open(path, 0));
                JsonParser parser = RecordParser.json().createParser(content)) {
            if (parser.nextToken() == null) {
                return Optional.of("the file holds no JSON");
            }
            parser.skipChildren();
            JsonToken behind = parser.nextToken();
            return behind == null ? Optional.empty() : Optional.of("the file has more data after its JSON value");
        } catch (DamagedInput e) {
            return Optional.of(e.getMessage());
        } catch (CharConversionException e) {
            return Optional.of("the file is not one JSON array: " + e.getMessage());
        } catch (JsonProcessingException e) {
            return Optional.of("the file is not one JSON array" + JsonPlace.of(e) + ": " + e.getOriginalMessage());
        }
    }

    private static Optional<String> tableFault(Path path, List<String> columns, Reading reading) throws IOException {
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
