package org.steelworks.ops.cli.data;

import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.input.CorpusOptions;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.read.unit.TextFileOptions;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that say how a corpus is read, for a command that has its own {@code --text-field}. */
public final class FormatOptions {
    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            completionCandidates = FormatNames.class,
            description = "Format of all inputs: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}, detected from"
                    + " each file's content).")
    private String format = RawFormat.AUTO.key();

    @Mixin
    private TextOptions textOptions;

    /** Applies the given options on top of these settings. */
    public CorpusOptions withDefaults(TextFileOptions defaults) {
        return new CorpusOptions(RawFormat.of(format), TextField.TEXT, textOptions.withDefaults(defaults));
    }
}
