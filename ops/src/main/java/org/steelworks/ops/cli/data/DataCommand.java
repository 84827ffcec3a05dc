package org.steelworks.ops.cli.data;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.atomic.AtomicInteger;
import org.steelworks.core.hub.DataPart;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.s3.S3Url;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.ExampleCounts;
import org.steelworks.data.finetune.example.ExamplePreview;
import org.steelworks.data.finetune.example.RowsRequest;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.data.growth.Addition;
import org.steelworks.data.growth.InvalidMixture;
import org.steelworks.data.shard.format.InvalidShard;
import org.steelworks.ops.cli.client.ChangeFollower;
import org.steelworks.ops.cli.client.ClusterOptions;
import org.steelworks.ops.cli.client.UploadOptions;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.DataArguments;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.S3Arguments;
import org.steelworks.ops.cli.console.SampleText;
import org.steelworks.ops.cli.console.StatusLine;
import org.steelworks.ops.cli.recipe.HubRecipes;
import org.steelworks.ops.cli.recipe.RecipeOptions;
import org.steelworks.ops.examples.ExampleFolder;
import org.steelworks.ops.examples.RoomsTask;
import org.steelworks.ops.examples.SteelLlmMiniature;
import org.steelworks.ops.run.data.StoppedRunData;
import org.steelworks.ops.run.finetune.TuningExamples;
import org.steelworks.ops.run.history.Sample;
import org.steelworks.ops.run.history.StepSamples;
import org.steelworks.ops.run.replay.RecordedRun;
import org.steelworks.text.tokens.Tokenizer;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel data}: shows or changes the data of a training run, or writes a sample dataset. */
@Command(
        name = "data",
        description = "Show or write examples, or change the data of a run.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "(show | add | mix | example)")
public final class DataCommand implements Runnable {
    private static final String NUMBER = "[0-9]+";

    private static final String QUICKSTART_RUN = "quickstart/run";

    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "missing subcommand: show, add, mix or example");
    }

    @Command(
            name = "show",
            description = {
                "Print examples of an sft, dpo or grpo recipe as the model sees them.",
                "Tokens that count in the loss are between « and ». The output ends with the files that were"
                        + " read, the use of each field, the unused fields, length statistics, and how many records"
                        + " are truncated, skipped or invalid, and why.",
                "With --json, each example is one line with its token IDs and labels. The label -100 masks a"
                        + " token from the loss. In a preference pair, rejected_ids and rejected_labels hold the"
                        + " rejected answer.",
                "With --step, name a run folder instead of a recipe. That prints the samples that the step trained on,"
                        + " with their numbers, shards and source records."
            },
            mixinStandardHelpOptions = true)
    int show(
            @Mixin RecipeOptions recipe,
            @Option(
                            names = "--examples",
                            paramLabel = "N",
                            defaultValue = "3",
                            description = "Number of examples to print as text (default: ${DEFAULT-VALUE}).")
                    int count,
            @Option(names = "--json", description = "Print all examples as JSON lines.") boolean json,
            @Option(names = "--step", paramLabel = "N", description = "Print the samples of this step of a run.")
                    Long step)
            throws IOException {
        if (step != null) {
            showStep(recipe.file(), step, json);
            return 0;
        }
        if (Files.isDirectory(recipe.file())) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    recipe.file() + " is a folder: add --step N for a run, or name a recipe file");
        }
        Recipe resolved = recipe.read();
        if (!(resolved.spec() instanceof RunSpec.Training run) || !run.kind().isFineTuning()) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    recipe.file() + " is of kind " + resolved.spec().kind().key()
                            + ", which has no examples; name a recipe of kind sft, dpo or grpo");
        }
        HubRecipes.warnIfNotOnHub(spec, resolved);
        HubRecipes.downloadTokenizer(spec, resolved);
        S3Arguments.fetchForPreview(spec, run);
        HubRecipes.downloadData(spec, resolved, null);
        RowsRequest request = TuningExamples.request(run);
        ExamplePreview view = new ExamplePreview(request);
        PrintWriter out = spec.commandLine().getOut();
        try (Tokenizer tokenizer = Tokenizer.open(request.tokenizer())) {
            ExamplePrinter printer = new ExamplePrinter(tokenizer, out);
            AtomicInteger remaining = new AtomicInteger(count);
            ExampleCounts counts = view.forEach(tokenizer, example -> {
                if (json) {
                    printer.printJson(example);
                } else if (remaining.getAndDecrement() > 0) {
                    printer.printText(example);
                }
            });
            PrintWriter summaryOut = json ? spec.commandLine().getErr() : out;
            counts.input().lines().forEach(summaryOut::println);
            counts.lines().forEach(summaryOut::println);
            if (!view.firstInvalidRow().isEmpty()) {
                summaryOut.println(
                        "first invalid record: " + InputReport.escapeControlCharacters(view.firstInvalidRow()));
            }
        }
        if (!view.rejectionReason().isEmpty()) {
            throw new CommandFailure(
                    CommandFailure.FAILED,
                    "training would reject these examples: " + view.rejectionReason()
                            + "; see docs/reference/example-formats.md");
        }
        return 0;
    }

    private Path shardPath(String path) throws IOException {
        if (S3Url.isUrl(path)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "steel data add does not take S3 URLs: download the shards, and name their folder");
        }
        try {
            return DataArguments.local(
                    spec, new DataArguments.PathOrHub().convert(path), DataPart.of(DataPart.Kind.SHARDS), null);
        } catch (CommandLine.TypeConversionException e) {
            throw new CommandFailure(CommandFailure.USAGE, e.getMessage(), e);
        }
    }

    private void showStep(Path dir, long step, boolean json) throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        try (RecordedRun run = RecordedRun.open(dir);
                StepSamples samples = new StepSamples(run)) {
            for (long sampleIndex : samples.sampleIndices(step)) {
                Sample sample = samples.sample(sampleIndex);
                if (json) {
                    out.println(SampleText.escaped(sample.json().toString()));
                } else {
                    SampleText.print(out, sample, "", sample.text());
                }
            }
        }
    }

    @Command(
            name = "add",
            description = {
                "Add packed shards to the data of a training run.",
                "The new blocks are shuffled with the blocks that remain in the current epoch. Blocks that"
                        + " were already trained on are not repeated in this epoch. A running run adds the shards"
                        + " between two steps, and a stopped run when it resumes. events.jsonl records the step. A"
                        + " shard that the run already has is rejected."
            },
            mixinStandardHelpOptions = true)
    int add(
            @Mixin ClusterOptions cluster,
            @Mixin UploadOptions uploads,
            @Option(names = "--dir", paramLabel = "D", description = "Run folder of steel train, instead of a job ID.")
                    Path dir,
            @Option(
                            names = "--set",
                            paramLabel = "SET",
                            description =
                                    "Shard set of data.train to add to: its index, from 0, or its path. Optional if the run has"
                                            + " only one set.")
                    String set,
            @Parameters(
                            arity = "1..*",
                            paramLabel = "[ID] PATH",
                            description = "Job ID (omit it with --dir), followed by shard files or folders."
                                    + DataArguments.HELP)
                    List<String> arguments)
            throws IOException, InterruptedException {
        List<Path> paths = new ArrayList<>();
        for (String argument : arguments.subList(dir == null ? 1 : 0, arguments.size())) {
            paths.add(shardPath(argument).toAbsolutePath().normalize());
        }
        if (paths.isEmpty()) {
            throw new ParameterException(spec.commandLine(), "name at least one shard file or folder after the job ID");
        }
        String setName = set == null ? null : resolveSet(set);
        if (dir == null) {
            addToJob(cluster, uploads, arguments.get(0), paths, setName);
        } else {
            addToFolder(dir.toAbsolutePath().normalize(), paths, setName);
        }
        return 0;
    }

    @Command(
            name = "example",
            description = {
                "Write a sample dataset.",
                "The task orders turns free-text orders into JSON, and is meant for a pretrained model. The task chat"
                        + " asks about the quickstart's corpus, and has recipes for the quickstart's model. The task steel-llm is a miniature of Steel-LLM's raw data and recipes, for docs/guides/reproduce-steel-llm.md."
                        + " The task rooms teaches tool calls over several turns, and has a recipe, a reward program and an OpenEnv server."
            },
            mixinStandardHelpOptions = true)
    int example(
            @Option(
                            names = "--task",
                            paramLabel = "T",
                            defaultValue = "chat",
                            description = "The dataset: orders, chat, rooms or steel-llm (default: ${DEFAULT-VALUE}).")
                    String task,
            @Option(
                            names = "--model",
                            paramLabel = "M",
                            defaultValue = QUICKSTART_RUN,
                            description =
                                    "Base model of the task chat: a folder or Hugging Face Hub name (default: ${DEFAULT-VALUE}).")
                    Path model,
            @Parameters(paramLabel = "D", description = "Output folder. It is created if necessary.") Path dir)
            throws IOException {
        if (task.equals("orders")) {
            if (!model.equals(Path.of(QUICKSTART_RUN))) {
                throw new CommandFailure(
                        CommandFailure.USAGE,
                        "--task orders writes no recipe: give the model to steel finetune instead of --model");
            }
            ExampleFolder.writeOrders(dir).forEach(spec.commandLine().getOut()::println);
            return 0;
        }
        if (task.equals("steel-llm")) {
            if (!model.equals(Path.of(QUICKSTART_RUN))) {
                throw new CommandFailure(
                        CommandFailure.USAGE, "--task steel-llm pretrains its own model: leave out --model");
            }
            SteelLlmMiniature.write(dir).forEach(spec.commandLine().getOut()::println);
            return 0;
        }
        if (task.equals("rooms")) {
            if (!model.equals(Path.of(QUICKSTART_RUN))) {
                throw new CommandFailure(
                        CommandFailure.USAGE,
                        "--task rooms names its own model: leave out --model, and change model.init in its recipe");
            }
            RoomsTask.write(dir).forEach(spec.commandLine().getOut()::println);
            return 0;
        }
        if (!task.equals("chat")) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "--task " + task + " is unknown: give orders, chat, rooms or steel-llm");
        }
        Optional<HubName> name =
                model.equals(Path.of(QUICKSTART_RUN)) ? Optional.empty() : HubArguments.asHubName(model);
        List<Path> written = name.isPresent() ? ExampleFolder.write(dir, name.get()) : ExampleFolder.write(dir, model);
        written.forEach(spec.commandLine().getOut()::println);
        return 0;
    }

    @Command(
            name = "mix",
            description = {
                "Change the data mixture of a training run: the sampling weights of its shard sets.",
                "A running run uses the new weights from its next generation (the next time its worker group"
                        + " is formed), and a stopped run from its next step. Each set continues from its current"
                        + " position, so no block is repeated or skipped in an epoch. Sets that you do not name keep"
                        + " their weights. Weight 0 pauses a set. The recipe is not changed. events.jsonl records the"
                        + " step after which the weights changed."
            },
            mixinStandardHelpOptions = true)
    int mix(
            @Mixin ClusterOptions cluster,
            @Option(names = "--dir", paramLabel = "D", description = "Run folder of steel train, instead of a job ID.")
                    Path dir,
            @Parameters(
                            arity = "1..*",
                            paramLabel = "[ID] SET=WEIGHT",
                            description =
                                    "Job ID (omit it with --dir), followed by shard sets of data.train with their weights. Name a"
                                            + " set by its index, from 0, or its path.")
                    List<String> arguments)
            throws IOException, InterruptedException {
        Map<String, Double> weights = weights(arguments.subList(dir == null ? 1 : 0, arguments.size()));
        if (dir == null) {
            mixJob(cluster, arguments.get(0), weights);
        } else {
            mixFolder(dir.toAbsolutePath().normalize(), weights);
        }
        return 0;
    }

    private Map<String, Double> weights(List<String> arguments) {
        Map<String, Double> weights = new LinkedHashMap<>();
        for (String argument : arguments) {
            int equalsIndex = argument.lastIndexOf('=');
            if (equalsIndex < 1) {
                throw new ParameterException(
                        spec.commandLine(),
                        "'" + argument + "' is not of the form SET=WEIGHT; write for example 0=2.5");
            }
            if (weights.put(resolveSet(argument.substring(0, equalsIndex)), parseWeight(argument, equalsIndex + 1))
                    != null) {
                throw new ParameterException(
                        spec.commandLine(), "'" + argument + "' gives a set a second weight: give it one");
            }
        }
        if (weights.isEmpty()) {
            throw new ParameterException(
                    spec.commandLine(), "name at least one shard set with its weight, SET=WEIGHT, after the job ID");
        }
        return weights;
    }

    private double parseWeight(String argument, int from) {
        try {
            return Double.parseDouble(argument.substring(from));
        } catch (NumberFormatException e) {
            throw new ParameterException(
                    spec.commandLine(),
                    "'" + argument + "' has a weight that is not a number; write for example 0=2.5",
                    e);
        }
    }

    /** Makes a shard set's path absolute, so that the cluster can resolve it. Indexes and S3 URLs are unchanged. */
    private static String resolveSet(String set) {
        return set.matches(NUMBER) || S3Url.isUrl(set)
                ? set
                : Path.of(set).toAbsolutePath().normalize().toString();
    }

    private void mixJob(ClusterOptions cluster, String id, Map<String, Double> weights)
            throws IOException, InterruptedException {
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        ObjectNode weightsJson = body.putObject("weights");
        weights.forEach(weightsJson::put);
        List<Double> newWeights = new ArrayList<>();
        submitChange(cluster, id, "mixture", body)
                .path("weights")
                .forEach(weight -> newWeights.add(weight.doubleValue()));
        printWeights("Job " + id, newWeights);
    }

    private void mixFolder(Path dir, Map<String, Double> weights) throws IOException {
        try {
            printWeights("The run in " + dir, StoppedRunData.mix(dir, weights).weights());
        } catch (InvalidMixture | InvalidShard e) {
            throw new CommandFailure(CommandFailure.USAGE, e.getMessage(), e);
        }
    }

    private void printWeights(String run, List<Double> weights) {
        StringJoiner sets = new StringJoiner(", ");
        for (int set = 0; set < weights.size(); set++) {
            sets.add("set " + set + " " + weights.get(set));
        }
        spec.commandLine().getErr().println(run + " has new weights: " + sets);
    }

    private void addToJob(ClusterOptions cluster, UploadOptions uploads, String id, List<Path> paths, String set)
            throws IOException, InterruptedException {
        ObjectNode body = JsonNodeFactory.instance.objectNode().put("set", set);
        ArrayNode list = body.putArray("paths");
        Map<String, String> uploaded = uploads.upload(cluster.client(), paths);
        paths.forEach(path -> list.add(uploaded.getOrDefault(path.toString(), path.toString())));
        JsonNode added = submitChange(cluster, id, "data", body);
        printAdded(
                "Job " + id, added.path("shards").asInt(), added.path("blocks").asLong());
    }

    private JsonNode submitChange(ClusterOptions cluster, String id, String resource, ObjectNode body)
            throws IOException, InterruptedException {
        try (StatusLine status = Invocation.of(spec).status()) {
            return new ChangeFollower(
                            cluster.client(), status, spec.commandLine().getErr())
                    .change(id, resource, body);
        }
    }

    private void addToFolder(Path dir, List<Path> paths, String set) throws IOException {
        try {
            Addition added = StoppedRunData.add(dir, paths, set);
            printAdded("The run in " + dir, added.shards().size(), added.blocks());
        } catch (InvalidShard e) {
            throw new CommandFailure(CommandFailure.USAGE, e.getMessage(), e);
        }
    }

    private void printAdded(String run, int shards, long blocks) {
        spec.commandLine()
                .getErr()
                .println(run + " has " + shards + (shards == 1 ? " shard" : " shards") + " more, " + blocks
                        + (blocks == 1 ? " block" : " blocks"));
    }
}
