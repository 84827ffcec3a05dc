package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.steelworks.data.read.OpenRecords;
import org.steelworks.data.read.input.FormatScan;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.Reading;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.read.unit.TextFiles;

/**
 * A file with examples.
 *
 * @param found how it is read
 */
record ExampleFile(Path path, FormatScan.Found found) {
    private static final int LONGEST_ROW = 16 << 20;

    /** Decides by its content how it is read. */
    static ExampleFile of(Path path) throws IOException {
        String name = path.getFileName().toString();
        try {
            return new ExampleFile(
                    path, new FormatScan(name, path, TextField.TEXT, TextFiles.USUAL, LONGEST_ROW).ofObjects());
        } catch (FormatScan.NotRead e) {
            throw new IOException(path + " cannot be read: " + e.getMessage(), e);
        }
    }

    /** @throws IOException also where a part of the file cannot be read: nobody wishes to learn from the rest alone */
    void forEach(Consumer<RawLine> rows) throws IOException {
        forFirst(Long.MAX_VALUE, rows);
    }

    /** The same for at most {@code limit} rows; returns how many there were. */
    long forFirst(long limit, Consumer<RawLine> rows) throws IOException {
        long count = 0;
        Reading reading = Reading.whole(LONGEST_ROW, ReadingRules.CORRECTED).in(found.encoding());
        OpenRecords open = OpenRecords.open(path, path.getFileName().toString(), found.container(), List.of(), reading);
        try (RecordSource records = open.records()) {
            for (RawLine line = records.next(); line != null && count < limit; line = records.next()) {
                if (line.last() && !line.problem().isEmpty()) {
                    throw new IOException(place(line.number()) + ": " + line.problem()
                            + "; repair the file, or take it out of the recipe");
                }
                rows.accept(line);
                count++;
            }
        }
        return count;
    }

    /** A row of it, for people. */
    String place(long row) {
        String unit =
                switch (found.container()) {
                    case ARRAY -> "element";
                    case TABLE, CSV -> "row";
                    default -> "line";
                };
        return row == 0 ? path.toString() : path + ", " + unit + " " + row;
    }
}
