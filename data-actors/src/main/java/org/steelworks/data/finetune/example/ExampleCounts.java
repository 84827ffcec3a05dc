package org.steelworks.data.finetune.example;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.data.finetune.row.ReportLine;

/**
 * Statistics on a run's input rows, for reports.
 *
 * @param rows the number of rows read
 * @param used the number of rows used for training or validation
 * @param formats the number of examples by file and format
 * @param leftOut the number of valid but unusable examples, by cause
 * @param setAside the number of invalid rows, by cause
 * @param notes the number of used examples that were modified, by modification
 * @param lengths the example lengths in tokens
 * @param input the files and fields, which reports of earlier releases lack
 */
public record ExampleCounts(
        long rows,
        long used,
        Map<String, Long> formats,
        Map<String, Long> leftOut,
        Map<String, Long> setAside,
        Map<String, Long> notes,
        Lengths lengths,
        InputReport input) {
    /**
     * The example lengths before truncation and filtering.
     *
     * @param most the 95th percentile
     */
    public record Lengths(int median, int most, int longest) {}

    public ExampleCounts {
        formats = sorted(formats);
        leftOut = sorted(leftOut);
        setAside = sorted(setAside);
        notes = sorted(notes);
        input = input == null ? InputReport.NONE : input;
    }

    private static Map<String, Long> sorted(Map<String, Long> counts) {
        return Collections.unmodifiableMap(new TreeMap<>(counts));
    }

    /** The number of invalid rows. */
    public long invalidCount() {
        return setAside.values().stream().mapToLong(Long::longValue).sum();
    }

    public Optional<ReportLine> invalidRowsWarning() {
        List<String> causes = setAside.entrySet().stream()
                .map(cause -> cause.getKey() + ": " + formatCount(cause.getValue()))
                .toList();
        String text = "invalid rows are left out: " + formatCount(invalidCount()) + " of " + formatCount(rows);
        return causes.isEmpty() ? Optional.empty() : Optional.of(new ReportLine(true, text, causes));
    }

    /** The number of used rows that have no answer, because the student of a teacher samples it. */
    public long barePrompts() {
        return notes.getOrDefault(RowOutcome.Note.BARE_PROMPT.description(), 0L);
    }

    /** The counts as lines of text. */
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        formats.forEach(
                (format, count) -> lines.add(InputReport.escapeControlCharacters(format) + ": " + formatCount(count)));
        // A task of an environment may have no prompt, and then it has no tokens yet.
        String tokens = used > 0 && lengths.longest() == 0
                ? ""
                : "; tokens: median " + formatCount(lengths.median()) + ", 95 % up to " + formatCount(lengths.most())
                        + ", longest " + formatCount(lengths.longest());
        lines.add(formatCount(used) + " of " + formatCount(rows) + (rows == 1 ? " row" : " rows") + " used" + tokens);
        notes.forEach((note, count) -> lines.add(formatCount(count) + " used: " + note));
        leftOut.forEach((cause, count) -> lines.add(formatCount(count) + " left out: " + cause));
        setAside.forEach((cause, count) -> lines.add(formatCount(count) + " no examples: " + cause));
        return lines;
    }

    private static String formatCount(long count) {
        return String.format(Locale.ROOT, "%,d", count);
    }
}
