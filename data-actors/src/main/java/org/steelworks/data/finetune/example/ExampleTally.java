package org.steelworks.data.finetune.example;

import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.data.finetune.row.ExampleFormat;
import org.steelworks.data.finetune.row.InputTally;

/** Counts the outcomes of rows. Not thread-safe. */
final class ExampleTally {
    private final Map<String, Long> formats = new TreeMap<>();
    private final Map<String, Long> leftOut = new TreeMap<>();
    private final Map<String, Long> setAside = new TreeMap<>();
    private final Map<String, Long> notes = new TreeMap<>();
    private final LengthCounts lengths = new LengthCounts();
    private final InputTally input = new InputTally();
    private long rows;
    private long used;

    /** @param file the name of the data source in the recipe, which may be a folder */
    void add(String file, Path path, Outcome outcome) {
        rows++;
        input.row(file, path, outcome.uses());
        if (outcome instanceof Outcome.Used row) {
            used++;
            format(file, row.format());
            lengths.add(row.length());
            row.notes().forEach(note -> notes.merge(note.description(), 1L, Long::sum));
        } else if (outcome instanceof Outcome.Skipped row) {
            format(file, row.format());
            leftOut.merge(row.cause().description(), 1L, Long::sum);
            if (row.length() > 0) {
                lengths.add(row.length());
            }
        } else if (outcome instanceof Outcome.Invalid row) {
            setAside.merge(row.cause(), 1L, Long::sum);
        }
    }

    /** Adds a sentence about skipped files to the report. */
    void note(String sentence) {
        input.note(sentence);
    }

    private void format(String file, ExampleFormat format) {
        formats.merge(file + ", " + format.key(), 1L, Long::sum);
    }

    ExampleCounts counts() {
        return new ExampleCounts(
                rows,
                used,
                formats,
                leftOut,
                setAside,
                notes,
                new ExampleCounts.Lengths(lengths.quantile(0.5), lengths.quantile(0.95), lengths.maxLength()),
                input.report());
    }
}
