package org.steelworks.data.finetune.example;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.data.finetune.row.InputReport;

/**
 * What became of a run's rows, for people.
 *
 * @param rows all that were read
 * @param used those that are learnt from or measured
 * @param formats what the files hold: examples by file and format
 * @param leftOut examples that are no use here, by cause
 * @param setAside rows that are no examples, by cause
 * @param notes what was done to examples that are used
 * @param lengths in tokens
 * @param input the files and fields; null in what earlier versions stored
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
     * How long examples are before any is cut or left out.
     *
     * @param most that 95 % do not exceed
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

    /** Rows that are no examples. */
    public long bad() {
        return setAside.values().stream().mapToLong(Long::longValue).sum();
    }

    /** The counts as lines of text. */
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        formats.forEach((format, count) -> lines.add(InputReport.visible(format) + ": " + number(count)));
        lines.add(number(used) + " of " + number(rows) + (rows == 1 ? " row" : " rows") + " used; tokens: median "
                + number(lengths.median()) + ", 95 % up to " + number(lengths.most()) + ", longest "
                + number(lengths.longest()));
        notes.forEach((note, count) -> lines.add(number(count) + " used: " + note));
        leftOut.forEach((cause, count) -> lines.add(number(count) + " left out: " + cause));
        setAside.forEach((cause, count) -> lines.add(number(count) + " no examples: " + cause));
        return lines;
    }

    private static String number(long count) {
        return String.format(Locale.ROOT, "%,d", count);
    }
}
