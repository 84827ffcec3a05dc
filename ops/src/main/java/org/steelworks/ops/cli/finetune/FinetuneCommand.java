package org.steelworks.ops.cli.finetune;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import org.steelworks.core.hub.HubData;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.Thinking;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.data.finetune.example.DataLayout;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.ops.cli.client.ApiClient;
import org.steelworks.ops.cli.client.ClusterOptions;
import org.steelworks.ops.cli.client.SubmitCommand;
import org.steelworks.ops.cli.console.DataArguments;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.cli.console.ShellArgument;
import org.steelworks.ops.cli.console.StepArguments;
import org.steelworks.ops.cli.model.ColumnOptions;
import org.steelworks.ops.cli.model.ExportCommand;
import org.steelworks.ops.cli.model.ThinkingOption;
import org.steelworks.ops.cli.recipe.HubRecipes;
import org.steelworks.ops.cli.recipe.RecipeOptions;
import org.steelworks.ops.cli.train.DeviceChoice;
import org.steelworks.ops.cli.train.LocalTraining;
import org.steelworks.ops.cli.train.NotifyOption;
import org.steelworks.ops.cli.train.RecipeSteps;
import org.steelworks.ops.cli.train.RunRecord;
import org.steelworks.ops.cli.train.TimedTraining;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel finetune}. */
@Command(
        name = "finetune",
        description = {
            "Fine-tune a model on your own file without a recipe, and compare it with the original on held-out data.",
            "Questions with answers and conversations lead to SFT, preference pairs to DPO, plain documents to"
                    + " continued pretraining, and --reward to GRPO. DIR gets recipe.yaml with every choice, the run,"
                    + " and the exported model. With --cluster, the recipe is submitted instead."
                    + " Without that option, this machine trains, even if STEEL_CLUSTER is set."
        },
        mixinStandardHelpOptions = true)
public final class FinetuneCommand implements Callable<Integer> {
    static final String THINKING_OVERRIDE_PREFIX = "data.thinking=";
    private static final List<String> CLUSTER_OPTIONS = List.of("--cluster", "--token-file", "--ca");

    @Spec
    private CommandSpec spec;

    @Parameters(index = "0", paramLabel = "MODEL", description = HubArguments.MODEL_HELP)
    private Path model;

    @Option(
            names = "--data",
            required = true,
            arity = "1..*",
            paramLabel = "FILE",
            converter = DataArguments.PathOrHub.class,
            description =
                    "Files or folders with examples (CSV, Excel, JSONL, Parquet) or documents." + DataArguments.HELP)
    private List<Path> data;

    @Option(
            names = "--validation",
            arity = "1..*",
            paramLabel = "FILE",
            converter = DataArguments.PathOrHub.class,
            description = "Your own held-out data, with the columns of --data (default: a part of --data)."
                    + DataArguments.HELP)
    private List<Path> validation = new ArrayList<>();

    @Option(names = "--out", paramLabel = "DIR", description = "Output folder. Required without --dry-run.")
    private Path out;

    @Option(
            names = "--minutes",
            paramLabel = "N",
            description = "Time budget of the whole command, which decides the number of steps (default: 10).")
    private double minutes = 10;

    @Option(names = "--lora", description = "Train a LoRA adapter (default: chosen from the model and the data).")
    private boolean lora;

    @Option(names = "--full", description = "Train all parameters.")
    private boolean full;

    @Mixin
    private ColumnOptions columns;

    @Option(
            names = "--text-field",
            paramLabel = "COLUMN",
            description = "Continue pretraining on the documents in this column, and ignore the other columns.")
    private String textField;

    @Option(
            names = "--dry-run",
            description = "Print the role of each column and one example, and stop. Downloads no weights.")
    private boolean dryRun;

    @Option(
            names = "--reward",
            paramLabel = "REWARD",
            description = "Train with GRPO on this reward: gsm8k, choice_zh, choice_en, a Python file, or a program"
                    + " with its arguments in quotes.")
    private String reward;

    @Option(
            names = "--set",
            paramLabel = "a.b=c",
            description = "Replace a choice with a recipe key, such as train.seed=1; may be repeated.")
    private List<String> overrides = new ArrayList<>();

    @Option(names = "--resume", description = "Resume an interrupted run of the same command.")
    private boolean resume;

    @Mixin
    private ThinkingOption thinking;

    @Mixin
    private LocalTraining training;

    @Mixin
    private NotifyOption notify;

    @Mixin
    private DeviceChoice device;

    /** These options are forwarded to {@code steel submit}. */
    @Mixin
    private ClusterOptions cluster;

    @Override
    public Integer call() throws Exception {
        if (dryRun) {
            return preview();
        }
        if (out == null) {
            throw new CommandLine.ParameterException(spec.commandLine(), "Missing required option: '--out=DIR'");
        }
        boolean local = !spec.commandLine().getParseResult().hasMatchedOption("--cluster");
        if (!local && notify.isGiven()) {
            throw new IllegalArgumentException(
                    "--notify does not work with --cluster, because the command ends once the job is submitted:"
                            + " remove it, and ask the administrator to add the URL to steel.notify.webhooks-file");
        }
        return notify.around(spec, out, training, () -> finetune(local));
    }

    private int preview() throws Exception {
        Request request = request();
        requireInputs(request);
        OutputFolder scratch = new OutputFolder(Files.createTempDirectory("steel-dry-run"));
        try {
            Files.createDirectory(scratch.split());
            new Planner(
                            spec,
                            request,
                            scratch,
                            Hardware.ofThisMachine(List.of()),
                            false,
                            training.overrides(),
                            clockFrom(0))
                    .preview();
        } finally {
            Disk.delete(scratch.dir());
        }
        return 0;
    }

    private int finetune(boolean local) throws Exception {
        DoubleSupplier clock = clockFrom(0);
        Optional<TrainSpec.Device> requestedDevice = device.requested(overrides);
        // a cluster that cannot be reached is reported before any work
        JsonNode status = local ? null : cluster.client().status();
        Request request = request();
        OutputFolder folder = new OutputFolder(out.toAbsolutePath().normalize());
        Consumer<String> log = spec.commandLine().getErr()::println;
        if (folder.isPlanned()) {
            requireResumable(folder, request);
            folder.changedInputs(request)
                    .forEach(path -> log.accept("warning: " + DisplayName.of(path)
                            + " has changed since this run began, and the run keeps its earlier rows. To train on"
                            + " the new rows, name another folder with --out"));
            TrainSpec.Device originalDevice = device.requireSame(folder.recipe(), "--out");
            if (local) {
                DeviceChoice.gpus(Optional.of(originalDevice), log);
            }
        } else {
            requireInputs(request);

            Hardware hardware = local
                    ? Hardware.ofThisMachine(DeviceChoice.gpus(requestedDevice, log).stream()
                            .map(gpu -> gpu.forWorkers(1))
                            .toList())
                    : ClusterHardware.of(status, requestedDevice, log);
            plan(
                    folder,
                    request,
                    new Planner(
                            spec, request, folder, hardware, requestedDevice.isPresent(), training.overrides(), clock));
        }
        return local ? train(folder, request) : submit(folder);
    }

    private Request request() throws IOException {
        if (lora && full) {
            throw new IllegalArgumentException("--lora and --full exclude each other: give one of them, or neither");
        }
        if (textField != null && (!columns.byRole().isEmpty() || reward != null)) {
            throw new IllegalArgumentException(
                    "--text-field trains on documents: give it without --prompt, --answer and --reward");
        }
        if (!(minutes > 0) || Double.isInfinite(minutes)) {
            throw new IllegalArgumentException("--minutes is " + minutes + ": give a number above 0");
        }

        boolean onHub = HubName.parseUnlessLocal(model.toString(), Path.of("")).isPresent();
        FinetuneRule.Method method = lora ? FinetuneRule.Method.LORA : FinetuneRule.Method.AUTO;
        List<String> settings = new ArrayList<>(overrides);
        if (thinking.mode() != Thinking.AUTO) {
            if (overrides.stream().anyMatch(set -> set.startsWith(THINKING_OVERRIDE_PREFIX))) {
                throw new IllegalArgumentException(
                        "--thinking and --set data.thinking are the same setting: give one of them");
            }
            settings.add(THINKING_OVERRIDE_PREFIX + thinking.mode().key());
        }
        return new Request(
                (onHub ? model : absolute(model)).toString(),
                data.stream().map(FinetuneCommand::absolute).distinct().toList(),
                validation.stream().map(FinetuneCommand::absolute).distinct().toList(),
                textField == null ? columns.byRole() : DataLayout.documentsIn(textField),
                rewardCommand(),
                full ? FinetuneRule.Method.FULL : method,
                minutes,
                settings);
    }

    /**
     * Parses {@code --reward} into a name or a command. Makes file paths absolute, because the recipe is in another
     * folder.
     */
    private List<String> rewardCommand() {
        if (reward == null || ObjectiveSpec.Grpo.REWARDS.contains(reward)) {
            return reward == null ? List.of() : List.of(reward);
        }
        List<String> commandArgs = new ArrayList<>();
        for (String argument : Files.isRegularFile(Path.of(reward))
                ? new String[] {reward}
                : reward.strip().split("\\s+", -1)) {
            commandArgs.add(
                    Files.isRegularFile(Path.of(argument))
                            ? absolute(Path.of(argument)).toString()
                            : argument);
        }
        if (commandArgs.size() == 1 && !Files.isRegularFile(Path.of(commandArgs.get(0)))) {
            throw new IllegalArgumentException(
                    "--reward " + reward + " is neither a file nor a built-in reward: give one of "
                            + String.join(", ", ObjectiveSpec.Grpo.REWARDS) + ", or the path of a program");
        }
        if (commandArgs.get(0).endsWith(".py")) {
            commandArgs.add(0, "python3");
        }
        return commandArgs;
    }

    private static Path absolute(Path path) {
        return HubData.fromPath(path).isPresent() ? path : path.toAbsolutePath().normalize();
    }

    private void requireResumable(OutputFolder folder, Request request) throws IOException {
        if (!resume) {
            throw new IllegalArgumentException(
                    out + " holds an earlier run: add --resume to continue it, or name another folder with --out");
        }
        if (!folder.matchesRequest(request)) {
            throw new IllegalArgumentException(
                    out + " was started with another model, other data or other options: repeat"
                            + " that command with --resume, or name another folder with --out");
        }
    }

    private static void requireExisting(List<Path> paths, String option) throws IOException {
        for (Path path : paths) {
            if (!Files.exists(path) && HubData.fromPath(path).isEmpty()) {
                throw new NoSuchFileException(
                        path + ": there is no such file or folder; check the path given with " + option);
            }
        }
    }

    private void requireInputs(Request request) throws IOException {
        requireExisting(data, "--data");
        requireExisting(validation, "--validation");
        HubArguments.resolveToLocal(spec, model, HubPart.CONFIG);
        if (Path.of(request.model()).isAbsolute()) {
            ModelFolder.open(StepName.folderOf(model)).close();
        }
    }

    private static void plan(OutputFolder folder, Request request, Planner planner) throws Exception {
        folder.begin(request);
        try {
            folder.recordInputs(request);
            planner.plan();
        } finally {
            if (!folder.isPlanned()) {
                folder.discard();
            }
        }
    }

    private int train(OutputFolder folder, Request request) throws Exception {
        RecipeSteps steps = new RecipeSteps(folder.recipe(), folder.run());
        steps.completeChange();
        Recipe recipe = readRecipe(folder);
        HubRecipes.download(spec, recipe);
        RunSpec.Training run = recipe.training();
        HeldOutAnswers before = baselineAnswers(spec, folder, run, DeviceChoice.forInference(run), request.seconds());
        if (!Files.exists(folder.model())) {
            int exitCode = training.run(
                    spec,
                    recipe,
                    folder.recipe().toString(),
                    folder.run(),
                    timing(folder, steps, run.train(), request));
            if (!training.succeeded()) {
                return exitCode;
            }
        }
        BestStep best = BestStep.of(folder.run(), run);
        if (!Files.exists(folder.model())) {
            export(folder, run, best);
            if (!request.sets("checkpoint")) {
                best.deleteOtherCheckpoints(folder.run(), run);
            }
        }
        List<ExampleSplit.Question> questions = questions(folder, run);
        HeldOutAnswers after = before.generateAfterTraining(folder.model(), run, questions);
        report(folder, BeforeAndAfter.of(best, run.kind() == RunKind.GRPO, questions, before, after), run, best);
        return 0;
    }

    private Recipe readRecipe(OutputFolder folder) throws IOException {
        return RecipeOptions.forResume(
                RecipeOptions.read(spec, folder.recipe(), training.overrides(), folder.run()), folder.run());
    }

    /** Returns the correction of the step count, or empty if the count is fixed. */
    private Optional<TimedTraining> timing(OutputFolder folder, RecipeSteps steps, TrainSpec train, Request request)
            throws IOException {
        if (!Files.exists(folder.timePlan()) || !steps.canChange(train)) {
            return Optional.empty();
        }
        TimePlan plan = JSON.readValue(folder.timePlan().toFile(), TimePlan.class);
        // a resumed run counts the time of its earlier steps
        double usedSeconds =
                plan.planningSeconds() + RunRecord.read(folder.run()).seconds();
        return Optional.of(new TimedTraining(
                steps, () -> readRecipe(folder), plan.rule(request.seconds()), clockFrom(usedSeconds)));
    }

    private static DoubleSupplier clockFrom(double seconds) {
        long startNs = System.nanoTime();
        return () -> seconds + (System.nanoTime() - startNs) / 1e9;
    }

    private void export(OutputFolder folder, RunSpec.Training run, BestStep best) throws Exception {
        Path checkpoint = best.step() == best.lastStep()
                ? folder.run()
                : StepArguments.resolveToLocal(spec, best.name(folder.run()));
        run(
                spec,
                "export",
                new ExportCommand(),
                List.of(
                        checkpoint.toString(),
                        "--out=" + folder.model(),
                        "--name=" + folder.dir().getFileName(),
                        "--dtype=" + (new OutputSize(run).exportsBf16() ? "bfloat16" : "float32")));
    }

    /** Returns the starting model's answers. They are generated once and cached in the output folder. */
    static HeldOutAnswers baselineAnswers(
            CommandSpec command, OutputFolder folder, RunSpec.Training run, ModelDevice device, double budgetSeconds)
            throws IOException, InterruptedException {
        if (Files.exists(folder.initialAnswersFile())) {
            return JSON.readValue(folder.initialAnswersFile().toFile(), HeldOutAnswers.class);
        }
        HeldOutAnswers before = HeldOutAnswers.generateBeforeTraining(
                StepArguments.resolveToLocal(command, Path.of(run.model().init())),
                run,
                device,
                questions(folder, run),
                FinetuneRule.EVAL_TIME_FRACTION * budgetSeconds);
        OutputFolder.publish(folder.initialAnswersFile(), JSON.writeValueAsString(before));
        return before;
    }

    private static List<ExampleSplit.Question> questions(OutputFolder folder, RunSpec.Training run) throws IOException {
        return run.kind() == RunKind.PRETRAIN
                ? DocumentSplit.completionPrompts(folder.split())
                : ExampleSplit.questions(run.examples(), run.kind());
    }

    private void report(OutputFolder folder, BeforeAndAfter result, RunSpec.Training run, BestStep best)
            throws IOException {
        TaskReport task = TaskReport.of(run, result.questions(), result.before(), result.after());
        JsonNode summary = task.json()
                .put("step", best.step())
                .put("steps", best.lastStep())
                .setAll(result.json());
        OutputFolder.publish(folder.summary(), summary.toPrettyString() + "\n");
        PrintWriter stdout = spec.commandLine().getOut();
        stdout.println();
        result.lines().forEach(stdout::println);
        task.lines().forEach(stdout::println);
        stdout.println();
        stdout.println("The model is in " + out.resolve("model") + ", and all measured answers are in "
                + out.resolve("summary.json") + ".");
        stdout.println("It is step " + best.step() + " of " + best.lastStep()
                + (Double.isNaN(best.score()) ? "" : ", which did best on the held-out data")
                + ". For other exports, such as GGUF, give steel export " + best.name(out.resolve("run")));
        if (!result.after().classes().isEmpty()) {
            printClassHints(stdout);
        }
        if (run.train().device() == TrainSpec.Device.CUDA) {
            stdout.println("To use it on the GPU, add --device cuda --precision "
                    + run.train().precision().key() + " to steel chat, generate, serve or eval.");
        }
        stdout.flush();
        if (result.isWorse()) {
            spec.commandLine()
                    .getErr()
                    .println(String.format(
                            Locale.ROOT,
                            "warning: the model got worse on the held-out data. Check that the answers are consistent,"
                                    + " add examples, or train again with --set train.optimizer.lr=%.0e",
                            run.train().optimizer().lr() / 3));
        }
    }

    private void printClassHints(PrintWriter stdout) {
        String arguments = ShellArgument.of(out.resolve("model").toString()) + " --classes";
        Path trainingData = out.resolve(OutputFolder.SPLIT).resolve(ExampleSplit.TRAIN);
        stdout.println("With --classes, it answers only with the classes of your data:");
        stdout.println("  steel chat " + arguments);
        stdout.println("  steel serve " + arguments);
        stdout.println("  steel eval --model " + arguments + " --tasks examples --data TEST_FILE"
                + columns.asArguments() + " --baseline " + ShellArgument.of(trainingData.toString()) + " --out "
                + ShellArgument.of(out.resolve("scores").toString()));
    }

    private int submit(OutputFolder folder) throws Exception {
        List<String> arguments = new ArrayList<>(List.of(
                folder.recipe().toString(),
                "--name=" + folder.dir().getFileName(),
                // An idempotency key, so that --resume finds the existing job instead of submitting another.
                "--key=finetune-"
                        + UUID.nameUUIDFromBytes((folder.dir() + " " + Files.getLastModifiedTime(folder.recipe()))
                                .getBytes(StandardCharsets.UTF_8))));
        for (String option : CLUSTER_OPTIONS) {
            Object value = spec.commandLine().getParseResult().matchedOptionValue(option, null);
            if (value != null) {
                arguments.add(option + "=" + value);
            }
        }
        String id = run(spec, "submit", new SubmitCommand(), arguments);
        spec.commandLine().getOut().println(id);
        String outcome = resume ? resumeJob(id) : "Submitted.";
        spec.commandLine()
                .getErr()
                .println(outcome + " With the same --cluster, steel logs " + id
                        + " shows its progress, and steel download " + id + " fetches the model.");
        return 0;
    }

    /** Resumes the job if it is stopped or failed, and returns a sentence about it. */
    private String resumeJob(String id) throws IOException {
        ApiClient client = cluster.client();
        String state = client.job(id).path("state").asText();
        if (state.equals("stopped") || state.equals("failed")) {
            client.change(id, "resume", JSON.createObjectNode());
            return "Resumed the " + state + " job.";
        }
        return "Submitted; the job's state is " + state + ".";
    }

    /** Runs another command of {@code steel}, and returns its standard output. */
    static String run(CommandSpec spec, String name, Callable<Integer> command, List<String> arguments)
            throws Exception {
        StringWriter output = new StringWriter();
        CommandLine commandLine = new CommandLine(command);
        spec.addSubcommand(name, commandLine);
        commandLine
                .setOut(new PrintWriter(output, true))
                .setErr(spec.commandLine().getErr());
        commandLine.parseArgs(arguments.toArray(String[]::new));
        command.call();
        return output.toString().strip();
    }
}
