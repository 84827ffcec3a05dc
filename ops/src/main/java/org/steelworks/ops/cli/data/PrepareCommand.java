package org.steelworks.ops.cli.data;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.steelworks.core.hub.DataPart;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.clean.flow.DroppedText;
import org.steelworks.data.clean.flow.PrepareReport;
import org.steelworks.data.clean.flow.PrepareSpec;
import org.steelworks.data.read.input.CorpusOptions;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.unit.TextFileOptions;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.DataArguments;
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
        description = "Clean, filter and deduplicate raw text with a recipe of operators.",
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
            converter = DataArguments.PathOrUrl.class,
            description = "Files and folders of raw text, local or as s3:// URLs." + DataArguments.HELP)
    private List<Path> in = new ArrayList<>();

    @Option(
            names = "--recipe",
            paramLabel = "NAME|FILE",
            description = "Operator recipe: steel-text, steel-text-corrected, steel-text-perplexity, steel-code or a"
                    + " Data-Juicer recipe file.")
    private String operators;

    @Option(
            names = DroppedText.SKIP_OPTION,
            split = ",",
            paramLabel = "NAME",
            description = "Leave this operator out of the recipe, for example a filter that drops good text.")
    private List<String> skippedOperators = new ArrayList<>();

    @Option(
            names = "--decontaminate",
            arity = "1..*",
            paramLabel = "PATH",
            converter = DataArguments.PathOrUrl.class,
            description = "Drop documents that contain a question of these benchmarks: files and folders that steel"
                    + " eval reads, local or as s3:// URLs." + DataArguments.HELP)
    private List<Path> benchmarks = new ArrayList<>();

    @Option(names = "--out", paramLabel = "D", description = "Output folder (default: prepare.out of RECIPE).")
    private Path out;

    @Option(names = "--trace", description = "Write trace.jsonl, which records what happened to each document and why.")
    private boolean trace;

    @Option(
            names = "--trace-sample",
            paramLabel = "N",
            description = "Trace a random sample of N documents. The same inputs give the same sample.")
    private Integer traceSample;

    @Mixin
    private InputOptions inputOptions;

    @Option(names = "--set", paramLabel = "a.b=c", description = "Override a key of RECIPE; may be repeated.")
    private List<String> overrides = new ArrayList<>();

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
        String operatorRecipe = operators;
        List<String> skipped = new ArrayList<>(skippedOperators);
        List<Path> benchmarkPaths = new ArrayList<>();
        int tracedDocuments = 0;
        Path folder = out;
        TextFileOptions recipeTextFiles = TextFileOptions.DEFAULT;
        if (recipe != null) {
            if (!in.isEmpty() || operators != null) {
                throw new CommandFailure(
                        CommandFailure.USAGE, "give either RECIPE or --in with --recipe: RECIPE names both already");
            }
            Recipe resolved = RecipeOptions.read(spec, recipe, overrides, null);
            if (resolved.spec().kind() != RunKind.PREPARE) {
                throw new CommandFailure(
                        CommandFailure.USAGE,
                        recipe + ": its kind is " + resolved.spec().kind().key()
                                + ", a recipe of kind prepare is needed");
            }
            inputs = recipePaths("prepare.in");
            benchmarkPaths.addAll(recipePaths("prepare.decontaminate"));
            operatorRecipe = resolved.prepare().operators();
            skipped.addAll(resolved.prepare().skippedOperators());
            recipeTextFiles = recipeTextFiles.withOverrides(
                    resolved.prepare().document(), resolved.prepare().encoding());
            tracedDocuments = PrepareSpec.documents(
                    resolved.prepare().trace(), resolved.prepare().traceSample());
            String recipeOut = resolved.prepare().out();
            folder = folder == null && recipeOut != null ? Path.of(recipeOut) : folder;
        }
        if (inputs.isEmpty() || operatorRecipe == null) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "missing input: give RECIPE, or --in PATH and --recipe NAME|FILE");
        }
        if (folder == null) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "missing output folder: give --out D" + (recipe == null ? "" : ", or prepare.out in " + recipe));
        }
        if (traceSample != null && (traceSample < 1 || traceSample > PrepareSpec.MAX_TRACE_SAMPLE)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--trace-sample " + traceSample + ": a number from 1 to " + PrepareSpec.MAX_TRACE_SAMPLE
                            + " is expected; --trace shows every document");
        }
        if (trace || traceSample != null) {
            tracedDocuments = PrepareSpec.documents(trace, traceSample == null ? 0 : traceSample);
        }
        benchmarkPaths.addAll(benchmarks);
        try (LocalPrepare local = Invocation.of(spec).preprocessing()) {
            return clean(
                    local,
                    inputs,
                    operators(operatorRecipe, skipped, benchmarkPaths, folder),
                    folder,
                    tracedDocuments,
                    inputOptions.withDefaults(recipeTextFiles));
        }
    }

    private List<Path> recipePaths(String key) {
        return RecipeReader.preparePaths(recipe, new Overrides(overrides, System.getenv()), key).stream()
                .map(Path::of)
                .toList();
    }

    private CleaningRecipe operators(
            String operatorRecipe, List<String> skipped, List<Path> benchmarkPaths, Path folder) throws IOException {
        List<Path> local =
                S3Arguments.local(spec, DataArguments.local(spec, benchmarkPaths, DataPart.Kind.ALL, folder));
        PrepareRunner.requireInputs(local);
        CleaningRecipe cleaningRecipe = CleaningRecipe.of(operatorRecipe, skipped, local, false);
        if (!cleaningRecipe.unusedKeys().isEmpty()) {
            spec.commandLine()
                    .getErr()
                    .println(operatorRecipe + ": these settings have no effect here: "
                            + String.join(", ", cleaningRecipe.unusedKeys()));
        }
        return cleaningRecipe;
    }

    private int clean(
            LocalPrepare local,
            List<Path> inputs,
            CleaningRecipe cleaningRecipe,
            Path folder,
            int tracedDocuments,
            CorpusOptions options)
            throws IOException {
        PrepareSpec prepareSpec = PrepareSpec.of(
                        InputNames.sets(
                                S3Arguments.local(spec, DataArguments.local(spec, inputs, DataPart.Kind.TEXT, folder)),
                                options.format(),
                                options.field(),
                                options.textFiles(),
                                cleaningRecipe),
                        folder,
                        threads)
                .withTraceSample(tracedDocuments);
        PrepareReport report =
                PrepareRunner.run(spec, local, prepareSpec.withRules(ReadingRules.CORRECTED), "cleaning");
        return PrepareRunner.print(spec, report, folder, json);
    }
}
