package org.steelworks.data.pack;

import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.steelworks.data.document.Reject;
import org.steelworks.data.read.Container;
import org.steelworks.data.read.OpenRecords;
import org.steelworks.data.read.format.FieldRule;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.input.FormatDetector;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RawParser;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.data.read.record.ReadOptions;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.read.unit.TextFileOptions;
import org.steelworks.text.encoding.Encoding;

/** Reads the texts of one input file, with the same readers as preprocessing. */
record PackInput(InputFiles.Input file, FormatDetector.Detection detection) {
    static final int MAX_LINE_BYTES = 1 << 29;

    private static final int REPORT_EVERY_ROWS = 256;
    /** Parses preprocessing output, whose {@code text} field may be empty. */
    private static final RawParser TEXT_FIELD_PARSER = RawFormat.JSONL.parser(ReadingRules.CORRECTED, TextField.TEXT);
    /** The document size limit for files that are not read line by line. */
    private static final int MAX_DOCUMENT_BYTES = 64 << 20;

    /** A row's text, or the reason why it was rejected. The other component is null. */
    record Row(String text, Reject reject) {}

    static PackInput open(InputFiles.Input file, FieldRule fields) throws IOException, FormatDetector.UnsupportedFile {
        FormatDetector.Detection detection = fields == FieldRule.WANJUAN
                ? new FormatDetector.Detection(RawFormat.WANJUAN, Container.LINES, Encoding.UTF_8)
                : new FormatDetector(file.name(), file.path(), TextField.TEXT, TextFileOptions.DEFAULT, MAX_LINE_BYTES)
                        .detect();
        return new PackInput(file, detection);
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
                rows.accept(row(parser, line));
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
                detection.format().columns(TextField.TEXT),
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
        return detection.format().parser(ReadingRules.CORRECTED, TextField.TEXT);
    }

    Row row(RawParser parser, RawLine line) {
        RawRecord record = detection.format() == RawFormat.RECORDS ? TEXT_FIELD_PARSER.parse(line) : parser.parse(line);
        if (detection.format() == RawFormat.RECORDS && !(record instanceof RawRecord.Text)) {
            record = parser.parse(line);
        }
        if (record instanceof RawRecord.Text text) {
            return new Row(text.text(), null);
        }
        String reason = record instanceof RawRecord.Malformed malformed
                ? malformed.reason()
                : record instanceof RawRecord.Skipped skipped ? skipped.reason() : "text is null";
        return new Row(null, new Reject(file.name(), line.number(), reason, RecordParser.excerpt(line)));
    }
}
