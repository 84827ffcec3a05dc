package org.steelworks.data.finetune.example;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.data.finetune.row.ChatMarkers;
import org.steelworks.data.finetune.row.ExampleFormat;
import org.steelworks.data.finetune.row.InputTally;
import org.steelworks.data.read.input.RowFile;

/** Counts the outcomes of rows. Not thread-safe. */
final class ExampleTally {
    private final Map<String, Long> formats = new TreeMap<>();
    private final Map<String, Long> skipped = new TreeMap<>();
    private final Map<String, Long> invalid = new TreeMap<>();
    private final Map<String, Long> notes = new TreeMap<>();
    private final LengthHistogram lengths = new LengthHistogram();
    private final InputTally input = new InputTally();
    private final ChatMarkers.Tally markers = new ChatMarkers.Tally();
    private final List<String> warnings = new ArrayList<>();
    private long rows;
    private long used;

    /** @param sourceName the name of the data source in the recipe, which may be a folder */
    void add(String sourceName, RowFile file, RowOutcome outcome) {
        rows++;
        input.countRow(sourceName, file.path(), outcome.fieldUses());
        if (outcome instanceof RowOutcome.Used row) {
            used++;
            if (!row.chatMarker().isEmpty()) {
                markers.add(row.chatMarker(), file.location(row.line()));
            }
            format(sourceName, row.format());
            lengths.add(row.length());
            row.notes().forEach(note -> notes.merge(note.description(), 1L, Long::sum));
        } else if (outcome instanceof RowOutcome.Skipped row) {
            format(sourceName, row.format());
            skipped.merge(row.cause().description(), 1L, Long::sum);
            if (row.length() > 0) {
                lengths.add(row.length());
            }
        } else if (outcome instanceof RowOutcome.Invalid row) {
            invalid.merge(row.cause(), 1L, Long::sum);
        }
    }

    /** Adds a sentence about skipped files to the report. */
    void note(String sentence) {
        input.addNote(sentence);
    }

    void warn(String sentence) {
        warnings.add(sentence);
    }

    void explainOmittedReasoning(String advice) {
        input.explainOmittedReasoning(advice);
    }

    private void format(String sourceName, ExampleFormat format) {
        formats.merge(sourceName + ", " + format.key(), 1L, Long::sum);
    }

    ExampleCounts counts() {
        return new ExampleCounts(
                rows,
                used,
                formats,
                skipped,
                invalid,
                notes,
                new ExampleCounts.Lengths(lengths.quantile(0.5), lengths.quantile(0.95), lengths.maxLength()),
                input.report()
                        .withWarnings(warnings)
                        .withWarnings(markers.warning().stream().toList()));
    }
}
