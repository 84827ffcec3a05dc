package org.steelworks.data.read.input;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.steelworks.data.read.Container;
import org.steelworks.data.read.FormatDetection;
import org.steelworks.data.read.OpenRecords;
import org.steelworks.data.read.RawFile;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.page.PageEncoding;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.ReadOptions;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.read.unit.TextFileOptions;
import org.steelworks.text.encoding.Encoding;
import org.steelworks.text.encoding.EncodingRule;
import org.steelworks.text.encoding.EncodingSample;

/**
 * Detects a file's encoding and format from its content. Only one record is in memory at a time.
 *
 * @param source the file name, whose extension selects the compression
 * @param textOptions the options for text files
 * @param maxRecordBytes the maximum record size in bytes. It matches the reader's limit, so that any readable record can be
 *     detected
 */
public record FormatDetector(
        String source, Path path, TextField field, TextFileOptions textOptions, int maxRecordBytes) {
    private static final String UNKNOWN_ENCODING_HINT = "name the encoding with --encoding";
    private static final String AMBIGUOUS_ENCODING_HINT = "say which with --encoding, or save it as UTF-8";

    /** The detection result. */
    public record Detection(RawFormat format, Container container, Encoding encoding) {}

    /** Thrown if the file must be skipped. The message gives the reason. */
    public static final class UnsupportedFile extends Exception {
        private static final long serialVersionUID = 1L;

        public UnsupportedFile(String message) {
            super(message);
        }
    }

    /** The result of probing the first records. */
    private record Probe(Optional<RawFormat> format, int readable, int unreadable) {}

    /** Detects the container and encoding of a file of JSON objects or rows, without inspecting their fields. */
    public Detection detectContainer() throws IOException, UnsupportedFile {
        Container initialContainer = Container.of(source, path, RawFormat.AUTO, Encoding.UTF_8, ReadingRules.CORRECTED);
        Encoding encoding = initialContainer.isBinaryTable() || initialContainer == Container.ARCHIVE
                ? Encoding.UTF_8
                : encoding("save it as UTF-8", "save it as UTF-8");
        Container container = encoding == Encoding.UTF_8
                ? initialContainer
                : Container.of(source, path, RawFormat.AUTO, encoding, ReadingRules.CORRECTED);
        return new Detection(RawFormat.RECORDS, container, encoding);
    }

    public Detection detect() throws IOException, UnsupportedFile {
        if (hasExactExtension("docx?|odt|rtf|epub|pdf")) {
            return new Detection(RawFormat.OFFICE, Container.OFFICE, Encoding.UTF_8);
        }
        Container initialContainer = Container.of(source, path, RawFormat.AUTO, Encoding.UTF_8, ReadingRules.CORRECTED);
        if (initialContainer.isBinaryTable()) {
            RawFormat format = initialContainer == Container.WORKBOOK
                    ? detectRecordFormat(initialContainer, Encoding.UTF_8)
                    : detectTableFormat(initialContainer);
            return new Detection(format, initialContainer, Encoding.UTF_8);
        }
        if (initialContainer == Container.WARC) {
            return new Detection(RawFormat.WARC, initialContainer, Encoding.UTF_8);
        }
        if (hasExtension("html?|xhtml")) {
            return detectHtml();
        }
        Encoding encoding = initialContainer == Container.ARCHIVE
                ? Encoding.UTF_8
                : encoding(UNKNOWN_ENCODING_HINT, AMBIGUOUS_ENCODING_HINT);
        Container container = encoding == Encoding.UTF_8
                ? initialContainer
                : Container.of(source, path, RawFormat.AUTO, encoding, ReadingRules.CORRECTED);
        RawFormat format = detectRecordFormat(container, encoding);
        return new Detection(
                format,
                format.isPlainText() ? Container.of(source, path, format, encoding, ReadingRules.CORRECTED) : container,
                encoding);
    }

    /** Detects the encoding of a web page, which may declare it. */
    public Detection detectHtml() throws IOException, UnsupportedFile {
        if (textOptions.encoding() != null) {
            return new Detection(RawFormat.PAGE, Container.HTML, textOptions.encoding());
        }
        try (InputStream in = RawFile.openUntilCorruption(source, path)) {
            EncodingRule.Decision decision = PageEncoding.decide(in.readNBytes(maxRecordBytes), "");
            return new Detection(
                    RawFormat.PAGE,
                    Container.HTML,
                    requireEncoding(decision, UNKNOWN_ENCODING_HINT, AMBIGUOUS_ENCODING_HINT));
        }
    }

    /**
     * Returns the configured encoding, or detects it from the content.
     *
     * @param unknownHint the hint for the user if no encoding fits
     * @param ambiguousHint the hint for the user if several are likely
     */
    private Encoding encoding(String unknownHint, String ambiguousHint) throws IOException, UnsupportedFile {
        if (textOptions.encoding() != null) {
            return textOptions.encoding();
        }
        try (InputStream in = RawFile.openUntilCorruption(source, path)) {
            return requireEncoding(EncodingRule.decide(EncodingSample.of(in)), unknownHint, ambiguousHint);
        }
    }

    private static Encoding requireEncoding(EncodingRule.Decision decision, String unknownHint, String ambiguousHint)
            throws UnsupportedFile {
        if (decision.encoding() != null) {
            return decision.encoding();
        }
        throw new UnsupportedFile(
                decision.candidates().isEmpty()
                        ? "it is not text, or its encoding is unknown; " + unknownHint
                                + " if it is text, without NUL bytes"
                        : "its encoding is not certain; it may be "
                                + decision.candidates().stream()
                                        .map(Encoding::key)
                                        .collect(Collectors.joining(" or "))
                                + ": " + ambiguousHint);
    }

    private RawFormat detectTableFormat(Container container) throws IOException, UnsupportedFile {
        Optional<List<String>> columns =
                container == Container.ARROW ? FormatDetection.arrowColumns(path) : FormatDetection.columns(path);
        if (columns.isEmpty()) {
            return unreadable();
        }
        return FormatDetection.ofColumns(columns.get(), field)
                .orElseThrow(
                        () -> unknownFormat("the columns " + columns.get() + " are not those of a known table, with "));
    }

    private RawFormat detectRecordFormat(Container container, Encoding encoding) throws IOException, UnsupportedFile {
        if (hasExtension("txt|text|md|markdown|rst|log|tex|org")) {
            return detectTextFormat(container, encoding);
        }
        Probe probe = probeRecords(container, encoding);
        if (probe.format().isPresent()) {
            return probe.format().get();
        }
        if (probe.readable() == 0 && probe.unreadable() > 0) {
            return unreadable();
        }
        if (container == Container.CSV || container == Container.WORKBOOK) {
            throw new UnsupportedFile(
                    probe.readable() == 0
                            ? "the table has no rows below its header"
                            : "the table's first " + probe.readable()
                                    + " rows have no text in a column that is known for"
                                    + " texts, such as \"text\" or \"content\"; name the column with --text-field");
        }
        if (probe.readable() == 0) {
            throw new UnsupportedFile("it has no records");
        }
        throw unknownFormat("none of the first " + probe.readable() + " records is a JSON object with ");
    }

    /** Describes the skipped content at the start of a CSV file or workbook, such as title rows and other sheets. */
    public List<String> notes(Detection detection) throws IOException {
        if (detection.container() != Container.CSV && detection.container() != Container.WORKBOOK) {
            return List.of();
        }
        ReadOptions readOptions =
                ReadOptions.whole(maxRecordBytes, ReadingRules.CORRECTED).withEncoding(detection.encoding());
        try (RecordSource records = OpenRecords.open(
                        path, source, detection.container(), detection.format().columns(field), readOptions)
                .records()) {
            records.next();
            return records.notes();
        }
    }

    /**
     * Distinguishes prose from records in a text file. Prose may quote a record, so most lines must be JSON objects
     * (all lines, in markup files).
     */
    private RawFormat detectTextFormat(Container container, Encoding encoding) throws IOException {
        ReadOptions readOptions =
                ReadOptions.whole(maxRecordBytes, ReadingRules.CORRECTED).withEncoding(encoding);
        boolean markup = !hasExtension("txt|text|log");
        List<RawFormat> formats = new ArrayList<>();
        int jsonLines = 0;
        int proseLines = 0;
        try (RecordSource records = OpenRecords.open(path, source, container, List.of(), readOptions)
                .records()) {
            for (RawLine record = records.next();
                    record != null && jsonLines + proseLines < FormatDetection.MAX_PROBE_RECORDS;
                    record = records.next()) {
                Optional<RawFormat> format = FormatDetection.of(record, field);
                format.ifPresent(formats::add);
                if (format.isPresent() || (record.bytes().length > 0 && record.bytes()[0] == '{')) {
                    jsonLines++;
                } else {
                    proseLines++;
                }
            }
        }
        boolean holdsRecords = !formats.isEmpty() && (markup ? proseLines == 0 : jsonLines > proseLines);
        return holdsRecords ? formats.get(0) : textOptions.document().format();
    }

    private boolean hasExtension(String extensions) {
        return hasExactExtension("(" + extensions + ")" + RawFile.OPTIONAL_COMPRESSION);
    }

    private boolean hasExactExtension(String extensions) {
        return Pattern.compile("\\.(" + extensions + ")\\z", Pattern.CASE_INSENSITIVE)
                .matcher(source)
                .find();
    }

    /** A placeholder format for an unreadable file. Reading it reports the error without stopping the other files. */
    private static RawFormat unreadable() {
        return RawFormat.JSONL;
    }

    private static UnsupportedFile unknownFormat(String messagePrefix) {
        return new UnsupportedFile(
                messagePrefix + FormatDetection.EXPECTED_KEYS + "; name the format or the text field");
    }

    /**
     * Probes the first records. Unreadable records, such as oversized ones, are skipped and counted against a separate
     * limit.
     */
    private Probe probeRecords(Container container, Encoding encoding) throws IOException {
        ReadOptions readOptions =
                ReadOptions.whole(maxRecordBytes, ReadingRules.CORRECTED).withEncoding(encoding);
        List<String> columns =
                container == Container.CSV || container == Container.WORKBOOK ? field.columns() : List.of();
        int readable = 0;
        int unreadable = 0;
        try (RecordSource records =
                OpenRecords.open(path, source, container, columns, readOptions).records()) {
            for (RawLine record = records.next(); record != null; record = records.next()) {
                Optional<RawFormat> format = FormatDetection.of(record, field);
                if (record.problem().isEmpty()) {
                    readable++;
                } else {
                    unreadable++;
                }
                if (format.isPresent() || Math.max(readable, unreadable) == FormatDetection.MAX_PROBE_RECORDS) {
                    return new Probe(format, readable, unreadable);
                }
            }
        }
        return new Probe(Optional.empty(), readable, unreadable);
    }
}
