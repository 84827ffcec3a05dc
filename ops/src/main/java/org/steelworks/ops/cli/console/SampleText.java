package org.steelworks.ops.cli.console;

import java.io.PrintWriter;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.ops.run.history.Sample;

/**
 * Prints a run's training samples. Control characters are escaped, and sample text is indented so that it cannot be
 * mistaken for a heading.
 */
public final class SampleText {

    /** Control characters other than tab and line feed, and Unicode bidirectional controls. */
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\u202a-\\u202e\\u2066-\\u2069&&[^\\t\\n]]");

    private SampleText() {}

    /** Escapes the control characters in multi-line text. The escapes are valid in JSON strings. */
    public static String escaped(String text) {
        return CONTROL.matcher(text)
                .replaceAll(match -> Matcher.quoteReplacement(InputReport.escapeControlCharacters(match.group())));
    }

    /** @param statistics statistics to print after the sample's number; may be empty */
    public static void print(PrintWriter out, Sample sample, String statistics, String text) {
        out.println("── sample " + sample.number() + statistics + (sample.skipped() ? " (skipped)" : ""));
        out.println(InputReport.escapeControlCharacters("   block " + sample.block() + " of " + sample.shard()));
        if (!sample.sources().isEmpty()) {
            out.println(InputReport.escapeControlCharacters("   from " + String.join(", ", sample.files())));
        }
        for (String line : text.split("\n", -1)) {
            out.println("   │ " + InputReport.escapeControlCharacters(line.replace('\t', ' ')));
        }
    }
}
