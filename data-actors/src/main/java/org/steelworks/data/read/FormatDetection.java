package org.steelworks.data.read;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.steelworks.data.read.arrow.ArrowSource;
import org.steelworks.data.read.format.GenericReader;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RawParser;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.data.read.record.TextField;

/** Detects a file's format from the keys of a record or the columns of a table. */
public final class FormatDetection {
    /** The number of readable records to inspect before detection gives up. */
    public static final int MAX_PROBE_RECORDS = 50;

    /** The expected keys, for error messages about records that match no format. */
    public static final String EXPECTED_KEYS =
            "\"text\", \"content\", \"messages\", \"conversations\", \"instruction\" and \"output\","
                    + " \"prompt\" and \"completion\" or \"question\" and \"answer\"";

    private FormatDetection() {}

    /** Returns the format that matches the record's keys, or empty if none matches or the record is unreadable. */
    public static Optional<RawFormat> of(RawLine line, TextField field) {
        GenericReader genericReader = new GenericReader(field);
        RawParser parser = new RecordParser(
                record -> {
                    RawFormat dataSet = field.findIn(record).isPresent() ? null : dataSetOf(record::has);
                    if (dataSet == null) {
                        // Throws if the record has no text.
                        genericReader.read(record);
                    }
                    return new RawRecord.Skipped((dataSet == null ? RawFormat.RECORDS : dataSet).key());
                },
                ReadingRules.CORRECTED);
        return parser.parse(line) instanceof RawRecord.Skipped detected
                ? Optional.of(RawFormat.of(detected.reason()))
                : Optional.empty();
    }

    /** The columns of a table; empty when it is damaged. */
    public static Optional<List<String>> columns(Path table) throws IOException {
        try {
            return Optional.of(TableFooter.read(table).names());
        } catch (DamagedInput e) {
            return Optional.empty();
        }
    }

    /** The columns of an Arrow file; empty when it is damaged. */
    public static Optional<List<String>> arrowColumns(Path file) throws IOException {
        try (ArrowSource table = ArrowSource.open(file, name -> false, 0)) {
            return Optional.of(table.names());
        } catch (DamagedInput e) {
            return Optional.empty();
        }
    }

    /** The format of a table with these columns. */
    public static Optional<RawFormat> ofColumns(List<String> columns, TextField field) {
        RawFormat dataSet = field.columns().stream().anyMatch(columns::contains) ? null : dataSetOf(columns::contains);
        boolean hasGenericTextColumn =
                columns.stream().anyMatch(new ColumnSelection(RawFormat.RECORDS.columns(field))::includes);
        return Optional.ofNullable(dataSet != null ? dataSet : hasGenericTextColumn ? RawFormat.RECORDS : null);
    }

    /** Returns the known data set that these keys uniquely identify, or null. */
    private static RawFormat dataSetOf(Predicate<String> hasKey) {
        if (hasKey.test("INSTRUCTION") && hasKey.test("RESPONSE")) {
            return RawFormat.ZHIHU;
        }
        if (hasKey.test("content") && (hasKey.test("max_stars_count") || hasKey.test("max_stars_repo_name"))) {
            return RawFormat.STARCODER;
        }
        if (hasKey.test("title") && hasKey.test("summary")) {
            return RawFormat.BAIKE;
        }
        if (hasKey.test("title") && hasKey.test("answer") && !hasKey.test("question")) {
            return RawFormat.BAIDU_QA;
        }
        if (hasKey.test("completion") && hasKey.test("source") && !hasKey.test("prompt")) {
            return RawFormat.WIKI;
        }
        if (hasKey.test("kind") && hasKey.test("input") && hasKey.test("target")) {
            return RawFormat.FIREFLY;
        }
        return hasKey.test("q_main") ? RawFormat.WANJUAN : null;
    }
}
