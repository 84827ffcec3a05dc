package org.steelworks.eval.source;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVParser;
import org.apache.commons.csv.CSVRecord;

/** The rows of a CSV text, with their line numbers. Fields are not trimmed, and blank lines are skipped. */
final class CsvTable {
    /** Hides a carriage return without a line feed, which is field content here, from the parser. Valid text never has this. */
    private static final String LONE_CR = "\uD800\uD800";

    private CsvTable() {}

    /** A row and the line it begins on, from 1. */
    record Row(int line, List<String> fields) {}

    /** All rows of a text, the first one too. */
    static List<Row> rows(Path file, String text, char separator) throws IOException {
        CSVFormat format = CSVFormat.RFC4180
                .builder()
                .setDelimiter(separator)
                .setTrailingData(true)
                .get();
        List<Row> rows = new ArrayList<>();
        int line = 1;
        try (CSVParser parser = CSVParser.parse(text.replaceAll("\r(?!\n|\\z)", LONE_CR), format)) {
            for (CSVRecord record : parser) {
                List<String> fields = record.stream()
                        .map(field -> field.replace(LONE_CR, "\r"))
                        .toList();
                if (fields.size() > 1 || !fields.get(0).isBlank()) {
                    rows.add(new Row(line, fields));
                }
                line = (int) parser.getCurrentLineNumber() + 1;
            }
        } catch (UncheckedIOException e) {
            throw new InvalidTaskData(
                    file + ", line " + line + ": a quoted field is not closed; add the missing \"", e.getCause());
        }
        return rows;
    }
}
