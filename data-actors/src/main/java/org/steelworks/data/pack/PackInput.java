package org.steelworks.data.pack;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.steelworks.data.document.Reject;
import org.steelworks.data.read.Container;
import org.steelworks.data.read.OpenRecords;
import org.steelworks.data.read.format.FieldRule;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.input.FormatDetector;
import org.steelworks.data.read.input.NameRule;
import org.steelworks.data.read.record.DocumentSeparator;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RawParser;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.data.read.record.ReadOptions;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.read.record.TextFieldScanner;
import org.steelworks.data.shard.foreign.TokenColumn;
import org.steelworks.text.encoding.Encoding;

/**
 * Reads the records of one input file, with the same readers as preprocessing.
 *
 * @param column the column with each record's token ids, if the file has one instead of text
 */
record PackInput(InputFiles.Input file, FormatDetector.Detection detection, Optional<TokenColumn> column) {
    static final int MAX_LINE_BYTES = 1 << 29;

    private static final int REPORT_EVERY_ROWS = 256;
    private static final NameRule TABLES = NameRule.ofRows();
    /** The document size limit for files that are not read line by line. */
    private static final int MAX_DOCUMENT_BYTES = 64 << 20;

    /** A row's text, or the reason why it was rejected. The other component is null. */
    record Row(String text, Reject reject) {}

    PackInput(InputFiles.Input file, FormatDetector.Detection detection) {
        this(file, detection, Optional.empty());
    }

    static PackInput open(InputFiles.Input file, FieldRule fields) throws IOException, FormatDetector.UnsupportedFile {
        if (file.bytes() == 0) {
            throw new FormatDetector.UnsupportedFile("it has no records, because it is empty");
        }
        FormatDetector.Detection detection = fields == FieldRule.WANJUAN
                ? new FormatDetector.Detection(RawFormat.WANJUAN, Container.LINES, Encoding.UTF_8)
                : file.options().detect(file.name(), file.path(), file.named(), ReadingRules.CORRECTED, MAX_LINE_BYTES);
        return new PackInput(file, detection);
    }

    /** Opens a file as {@link #open} does, unless it has a column of token ids in place of text. */
    static PackInput openTextOrIds(InputFiles.Input file, FieldRule fields)
            throws IOException, FormatDetector.UnsupportedFile {
        Optional<TokenColumn> column = idColumn(file, fields);
        return column.isEmpty()
                ? open(file, fields)
                : new PackInput(
                        file,
                        new FormatDetector.Detection(
                                RawFormat.RECORDS, column.get().container(), Encoding.UTF_8),
                        column);
    }

    static Optional<TokenColumn> idColumn(InputFiles.Input file, FieldRule fields) throws IOException {
        boolean mayHaveIds = fields == FieldRule.TEXT
                && file.options().format().isGeneric()
                && (file.named() || TABLES.accepts(file.name()))
                && Files.isReadable(file.path());
        return mayHaveIds ? TokenColumn.in(file.path(), file.options().field()) : Optional.empty();
    }

    /** Describes the skipped content at the start of a table, such as title rows and other sheets. */
    List<String> notes() throws IOException {
        return column.isPresent()
                ? List.of()
                : new FormatDetector(
                                file.name(),
                                file.path(),
                                field(),
                                file.options().textFiles(),
                                MAX_DOCUMENT_BYTES)
                        .notes(detection);
    }

    private TextField field() {
        return file.options().field();
    }

    /** Whether a record only separates documents, in a text whose documents are its lines. */
    boolean isSeparator(RawLine line) {
        return detection.format() == RawFormat.TXT_LINES && DocumentSeparator.matches(line.bytes());
    }

    /**
     * Reads all rows.
     *
     * @param progress periodically receives the number of bytes read from disk
     */
    void forEach(Consumer<Row> rows, LongConsumer progress) throws IOException {
        RawParser parser = parser();
        OpenRecords open = records();
        try (RecordSource records = open.records()) {
            long rowsRead = 0;
            for (RawLine line = next(records); line != null; line = next(records)) {
                if (!isSeparator(line)) {
                    rows.accept(row(parser, line));
                }
                if (++rowsRead % REPORT_EVERY_ROWS == 0) {
                    progress.accept(open.bytesRead().getAsLong());
                }
            }
        }
    }

    /** Opens the file at its start. */
    OpenRecords records() throws IOException {
        int maxBytes = detection.container() == Container.LINES ? MAX_LINE_BYTES : MAX_DOCUMENT_BYTES;
        ReadOptions options =
                ReadOptions.whole(maxBytes, ReadingRules.CORRECTED).withEncoding(detection.encoding());
        return OpenRecords.open(
                file.path(),
                file.name(),
                detection.container(),
                column.map(TokenColumn::columns)
                        .orElseGet(() -> detection.format().columns(field())),
                options);
    }

    /** Returns the next record, or null at the end. Throws if corruption makes the rest of the file unreadable. */
    static RawLine next(RecordSource records) throws IOException {
        RawLine line = records.next();
        if (line != null && line.laterRecordsLost() && !line.problem().isEmpty()) {
            throw new IOException(line.problem());
        }
        return line;
    }

    RawParser parser() {
        RawParser parser = detection.format().parser(ReadingRules.CORRECTED, field());
        if (detection.format() != RawFormat.RECORDS) {
            return parser;
        }
        // The text field of preprocessing output may be empty, which the generic reader would skip.
        RawParser fieldParser = RawFormat.JSONL.parser(ReadingRules.CORRECTED, field());
        return (line, onOmittedField) -> fieldParser.parse(line, onOmittedField) instanceof RawRecord.Text text
                ? text
                : parser.parse(line, onOmittedField);
    }

    /** Returns a new scanner if {@link #parser} takes a record's text unchanged from one field. */
    Optional<TextFieldScanner> scanner() {
        return switch (detection.format()) {
            case JSONL, RECORDS -> Optional.of(new TextFieldScanner(field()));
            case SKYPILE -> Optional.of(new TextFieldScanner(TextField.TEXT));
            default -> Optional.empty();
        };
    }

    Row row(RawParser parser, RawLine line) {
        RawRecord record = parser.parse(line);
        if (record instanceof RawRecord.Text text) {
            return new Row(text.text(), null);
        }
        String reason = record instanceof RawRecord.Malformed malformed
                ? malformed.reason()
                : record instanceof RawRecord.Skipped skipped ? skipped.reason() : "text is null";
        return new Row(null, new Reject(file.name(), line.number(), reason, RecordParser.excerpt(line)));
    }
}
