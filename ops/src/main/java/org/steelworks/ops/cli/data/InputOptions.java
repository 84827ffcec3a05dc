package org.steelworks.ops.cli.data;

import org.steelworks.data.read.input.CorpusOptions;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.read.unit.TextFileOptions;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that say how a corpus is read. */
final class InputOptions {
    @Option(
            names = "--text-field",
            paramLabel = "KEY",
            description = "Key or column that holds a record's text (default: ${DEFAULT-VALUE}). Use dots for nested"
                    + " keys. With a comma-separated list, the first key that a record has is used.")
    private String textField = TextField.TEXT.name();

    @Mixin
    private FormatOptions formatOptions;

    CorpusOptions read() {
        return withDefaults(TextFileOptions.DEFAULT);
    }

    /** Applies the given options on top of a recipe's settings. */
    CorpusOptions withDefaults(TextFileOptions recipe) {
        return formatOptions.withDefaults(recipe).withField(new TextField(textField));
    }
}
