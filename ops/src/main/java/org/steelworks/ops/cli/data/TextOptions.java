package org.steelworks.ops.cli.data;

import org.steelworks.data.read.unit.TextFileOptions;
import org.steelworks.text.encoding.Encoding;
import picocli.CommandLine.Option;

/** The options for text files whose format is detected from their content. */
public final class TextOptions {
    @Option(
            names = "--document",
            paramLabel = "file|paragraph|line",
            description = "What counts as one document in a text file (default: file). A line <|endoftext|> always"
                    + " ends one. A file longer than the recipe allows is split between paragraphs.")
    private String document;

    @Option(
            names = "--encoding",
            paramLabel = "NAME",
            description = "Character encoding of all inputs, such as gb18030 or big5 (default: detected from each"
                    + " file's content).")
    private String encoding;

    public TextFileOptions read() {
        return withDefaults(TextFileOptions.DEFAULT);
    }

    /** Applies the given options on top of the recipe's settings. */
    TextFileOptions withDefaults(TextFileOptions recipe) {
        return new TextFileOptions(
                document == null ? recipe.document() : TextFileOptions.Document.of(document),
                encoding == null ? recipe.encoding() : Encoding.of(encoding));
    }
}
