package org.steelworks.data.finetune.row;

import java.util.List;
import java.util.stream.Stream;

/**
 * A line of a report on a run's data. Its producer says whether it is a warning.
 *
 * @param text without the prefix that a console gives a warning
 * @param details what a console prints below it
 */
public record ReportLine(boolean isWarning, String text, List<String> details) {
    public static ReportLine note(String text) {
        return new ReportLine(false, text, List.of());
    }

    public static ReportLine warning(String text) {
        return new ReportLine(true, text, List.of());
    }

    /** The lines for a console, without control characters. */
    public static List<String> print(List<ReportLine> report) {
        return report.stream()
                .flatMap(line -> Stream.concat(
                        Stream.of((line.isWarning ? "warning: " : "") + line.text),
                        line.details.stream().map("  "::concat)))
                .map(InputReport::escapeControlCharacters)
                .toList();
    }

    /** The text and its details as one line without control characters, for an event. */
    public String sentence() {
        return InputReport.escapeControlCharacters(
                details.isEmpty() ? text : text + " (" + String.join("; ", details) + ")");
    }
}
