package org.steelworks.ops.cli.data;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.clean.flow.DroppedText;
import org.steelworks.data.clean.flow.PrepareReport;
import org.steelworks.data.clean.flow.PrepareSpec;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.read.unit.TextFiles;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.S3Arguments;
import org.steelworks.ops.cli.recipe.RecipeOptions;
import org.steelworks.ops.jobs.prepare.CleaningRecipe;
import org.steelworks.ops.jobs.prepare.InputNames;
import org.steelworks.ops.jobs.prepare.LocalPrepare;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel prepare}: cleans raw text. */
@Command(
        name = "prepare",
        description = "Preprocess raw text: clean, filter and deduplicate it with a recipe of operators.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Each --in becomes one JSONL file in D, next to report.json, quarantine.jsonl and, with"
                    + " --trace or --trace-sample, trace.jsonl. After an interruption, run the same command to"
                    + " resume."
        })
public final class PrepareCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "RECIPE",
            description = "Recipe of kind prepare, which names inputs and operators.")
    private Path recipe;

    @Option(
            names = "--in",
            arity = "1..*",
            paramLabel = "PATH",
            converter = S3Arguments.PathOrUrl.class,
            description = "Files and folders of raw text, local or as s3:// URLs.")
    private List<Path> in = new ArrayList<>();

    @Option(
            names = "--recipe",
            paramLabel = "NAME|FILE",
            description = "Operator recipe: steel-text, steel-text-corrected, steel-text-perplexity, steel-code or a"
                    + " Data-Juicer recipe file.")
    private String operators;

    @Option(
            names = DroppedText.OPTION,
            split = ",",
            paramLabel = "NAME",
            description = "Leave this operator out of the recipe, for example a filter that drops good text.")
    private List<String> skippedOperators = new ArrayList<>();

    @Option(names = "--out", paramLabel = "D", description = "Output folder (default: prepare.out of RECIPE).")
    private Path out;

    @Option(names = "--trace", description = "Write trace.jsonl, which records what happened to each document and why.")
    private boolean trace;

    @Option(
            names = "--trace-sample",
            paramLabel = "N",
            description = "Trace a random sample of N documents. The same inputs give the same sample.")
    private Integer traceSample;

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            completionCandidates = FormatNames.class,
            description = "Format of all inputs: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}, detected from"
                    + " each file's content).")
    private String format = RawFormat.AUTO.key();

    @Option(
            names = "--text-field",
            paramLabel = "KEY",
            description = "Key or column that holds a record's text (default: ${DEFAULT-VALUE}). Use dots for nested"
                    + " keys. With a comma-separated list, the first key that a record has is used.")
    private String textField = TextField.TEXT.name();

    @Mixin
    private TextOptions texts;

    @Option(names = "--set", paramLabel = "a.b=c", description = "Override a key of RECIPE; may be repeated.")
    private List<String> sets = new ArrayList<>();

    @Option(
            names = "--threads",
            paramLabel = "T",
            description = "Number of batches processed in parallel (default: the number of CPU cores). The result does"
                    + " not depend on it.")
    private int threads = Runtime.getRuntime().availableProcessors();

    @Option(names = "--json", description = "Print the report as JSON.")
    private boolean json;

    @Override
    public Integer call() throws IOException {
        List<Path> inputs = in;
        String names = operators;
        List<String> skipped = new ArrayList<>(skippedOperators);
        int traced = 0;
        Path folder = out;
        TextFiles said = TextFiles.USUAL;
        if (recipe != null) {
            if (!in.isEmpty() || operators != null) {
                throw new CommandFailure(
                        CommandFailure.USAGE, "give either RECIPE or --in with --recipe: RECIPE names both already");
            }
            Recipe read = RecipeOptions.read(spec, recipe, sets, null);
            if (read.spec().kind() != RunKind.PREPARE) {
                throw new CommandFailure(
                        CommandFailure.USAGE,
                        recipe + ": its kind is " + read.spec().kind().key() + ", a recipe of kind prepare is needed");
            }
            inputs = read.prepare().inputs().stream().map(Path::of).toList();
            names = read.prepare().operators();
            skipped.addAll(read.prepare().skippedOperators());
            said = said.unless(read.prepare().document(), read.prepare().encoding());
            traced =
                    PrepareSpec.documents(read.prepare().trace(), read.prepare().traceSample());
            String named = read.prepare().out();
            folder = folder == null && named != null ? Path.of(named) : folder;
        }
        if (inputs.isEmpty() || names == null) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "missing input: give RECIPE, or --in PATH and --recipe NAME|FILE");
        }
        if (folder == null) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "missing output folder: give --out D" + (recipe == null ? "" : ", or prepare.out in " + recipe));
        }
        if (traceSample != null && (traceSample < 1 || traceSample > PrepareSpec.LARGEST_SAMPLE)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--trace-sample " + traceSample + ": a number from 1 to " + PrepareSpec.LARGEST_SAMPLE
                            + " is expected; --trace shows every document");
        }
        if (trace || traceSample != null) {
            traced = PrepareSpec.documents(trace, traceSample == null ? 0 : traceSample);
        }
        try (LocalPrepare local = Invocation.of(spec).cleaning()) {
            return clean(local, inputs, names, skipped, folder, traced, texts.over(said));
        }
    }

    private int clean(
            LocalPrepare local,
            List<Path> inputs,
            String names,
            List<String> skipped,
            Path folder,
            int traced,
            TextFiles files)
            throws IOException {
        CleaningRecipe cleaning = CleaningRecipe.of(names).without(skipped);
        if (!cleaning.unusedKeys().isEmpty()) {
            spec.commandLine()
                    .getErr()
                    .println(names + ": these settings have no effect here: "
                            + String.join(", ", cleaning.unusedKeys()));
        }
        PrepareSpec wanted = PrepareSpec.of(
                        InputNames.sets(
                                S3Arguments.local(spec, inputs),
                                RawFormat.of(format),
                                new TextField(textField),
                                files,
                                cleaning),
                        folder,
                        threads)
                .withTraceOf(traced);
        PrepareReport report = PrepareOutcome.run(spec, local, wanted.withRules(ReadingRules.CORRECTED), "cleaning");
        return PrepareOutcome.print(spec, report, folder, json);
    }
}
