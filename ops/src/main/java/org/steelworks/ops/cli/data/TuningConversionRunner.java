package org.steelworks.ops.cli.data;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Locale;
import java.util.function.ToIntFunction;
import org.steelworks.data.finetune.convert.DatasetConverter;
import org.steelworks.data.finetune.convert.TuningReport;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.ProgressLine;
import org.steelworks.text.tokens.Tokenizer;
import picocli.CommandLine.Model.CommandSpec;

/** Converts a fine-tuning dataset, and prints the result. */
final class TuningConversionRunner {
    /** The maximum number of causes to print. The quarantine file has all of them. */
    private static final int MAX_CAUSES_SHOWN = 5;

    private TuningConversionRunner() {}

    /** @param tokenizer the tokenizer folder, or null if none was given */
    static TuningReport run(CommandSpec command, DatasetConverter.Request request, Path tokenizer) throws IOException {
        PrepareRunner.requireInputs(request.in());
        if (!request.set().filtersByTokenCount()) {
            return run(command, request, text -> 0);
        }
        if (tokenizer == null) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    request.set().key() + " is filtered by token count: name a tokenizer folder with --tokenizer");
        }
        try (Tokenizer loadedTokenizer = Tokenizer.open(tokenizer)) {
            return run(command, request, text -> loadedTokenizer.encode(text).length);
        }
    }

    private static TuningReport run(
            CommandSpec command, DatasetConverter.Request request, ToIntFunction<String> tokenCounter)
            throws IOException {
        try (ProgressLine progress = Invocation.of(command).progress("converting")) {
            return DatasetConverter.run(
                    request,
                    tokenCounter,
                    (done, total, records, examples) -> progress.show(
                            done, total, String.format(Locale.ROOT, "%,d records, %,d examples", records, examples)));
        }
    }

    static void print(CommandSpec command, TuningReport report, Path out, boolean json) {
        PrintWriter stdout = command.commandLine().getOut();
        report.notes().forEach(command.commandLine().getErr()::println);
        if (json) {
            ObjectNode node = JsonNodeFactory.instance.objectNode();
            node.put("records", report.records())
                    .put("examples", report.examples())
                    .put("quarantined", report.quarantined());
            report.skipped().forEach(node.putObject("skipped")::put);
            ObjectNode files = node.putObject("files");
            report.files().forEach(file -> files.put(file.name(), file.examples()));
            stdout.println(node.put("out", out.toString()).toPrettyString());
            return;
        }
        long skipped =
                report.skipped().values().stream().mapToLong(Long::longValue).sum();
        stdout.println(String.format(
                Locale.ROOT,
                "%,d records: %,d examples, %,d skipped, %,d quarantined",
                report.records(),
                report.examples(),
                skipped,
                report.quarantined()));
        report.skipped()
                .forEach((reason, count) ->
                        stdout.println(String.format(Locale.ROOT, "  %,d skipped: %s", count, reason)));
        report.causes().stream()
                .limit(MAX_CAUSES_SHOWN)
                .forEach(cause -> stdout.println(String.format(
                        Locale.ROOT,
                        "  %,d quarantined: %s; the first in %s, line %d",
                        cause.count(),
                        InputReport.escapeControlCharacters(cause.reason()),
                        DisplayName.of(cause.source()),
                        cause.line())));
        report.files()
                .forEach(file -> stdout.println(
                        String.format(Locale.ROOT, "%s: %,d examples", out.resolve(file.name()), file.examples())));
    }
}
