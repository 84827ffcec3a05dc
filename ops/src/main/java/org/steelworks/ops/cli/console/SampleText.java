package org.steelworks.ops.cli.console;

import java.io.PrintWriter;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.ops.jobs.history.Sample;

/** Prints the samples of a run. Their text cannot control the terminal, and is indented so that it cannot pass for a heading. */
public final class SampleText {

    private SampleText() {}

    /** @param figures follow the sample's number; may be empty */
    public static void print(PrintWriter out, Sample sample, String figures, String text) {
        out.println("── sample " + sample.number() + figures + (sample.skipped() ? " (skipped)" : ""));
        out.println(InputReport.visible("   block " + sample.block() + " of " + sample.shard()));
        if (!sample.sources().isEmpty()) {
            out.println(InputReport.visible("   from " + String.join(", ", sample.files())));
        }
        for (String line : text.split("\n", -1)) {
            out.println("   │ " + InputReport.visible(line.replace('\t', ' ')));
        }
    }
}
