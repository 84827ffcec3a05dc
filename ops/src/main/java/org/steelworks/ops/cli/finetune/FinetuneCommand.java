package org.steelworks.ops.cli.finetune;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.steelworks.core.hub.HubData;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.Thinking;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.data.finetune.example.DataLayout;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.read.unit.TextFileOptions;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.ops.cli.client.ApiClient;
import org.steelworks.ops.cli.client.ClusterOptions;
import org.steelworks.ops.cli.client.DownloadCommand;
import org.steelworks.ops.cli.client.SubmitCommand;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.DataArguments;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.cli.data.FormatOptions;
import org.steelworks.ops.cli.model.ColumnOptions;
import org.steelworks.ops.cli.model.EnvironmentOptions;
import org.steelworks.ops.cli.model.RewardArgument;
import org.steelworks.ops.cli.model.ThinkingOption;
import org.steelworks.ops.cli.train.DeviceChoice;
import org.steelworks.ops.cli.train.LocalTraining;
import org.steelworks.ops.cli.train.NotifyOption;
import org.steelworks.ops.run.files.ReasonJson;
import org.steelworks.ops.run.start.RopeCheck;
import org.steelworks.ops.workflow.finetune.Finetune;
import org.steelworks.ops.workflow.finetune.FinetuneConsole;
import org.steelworks.ops.workflow.finetune.FinetuneReport;
import org.steelworks.ops.workflow.finetune.FinetuneRule;
import org.steelworks.ops.workflow.finetune.JobResults;
import org.steelworks.ops.workflow.finetune.Request;
import org.steelworks.ops.workflow.train.LocalDevices;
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
            "Fine-tune a model on your own data, without a recipe.",
            "Questions with answers and conversations lead to SFT, preference pairs to DPO, plain"
                    + " documents to continued pretraining, --reward or --environment to GRPO, and --teacher to"
                    + " distillation. The result is compared with MODEL on held-out data. DIR gets recipe.yaml"
                    + " with every choice, the run, and the exported model. With --cluster, the recipe is"
                    + " submitted instead, and --wait fetches the results."
        },
        modelTransformer = SharedOptionHelp.class,
        mixinStandardHelpOptions = true)
public final class FinetuneCommand implements Callable<Integer> {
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

    @Option(
            names = "--qlora",
            description =
                    "Train a LoRA adapter on frozen weights in 4 bits (default: if nothing else fits into memory).")
    private boolean qlora;

    @Option(names = "--full", description = "Train all parameters.")
    private boolean full;

    @Mixin
    private ColumnOptions columns;

    @Option(
            names = "--text-field",
            paramLabel = "COLUMN",
            description = "Continue pretraining on the documents in this column, and ignore the other columns.")
    private String textField;

    @Mixin
    private FormatOptions formatOptions;

    @Option(
            names = "--dry-run",
            description = "Print the role of each column and one example, and stop. Downloads no weights.")
    private boolean dryRun;

    @Option(
            names = "--reward",
            paramLabel = "REWARD",
            description =
                    "Train with GRPO on this reward: gsm8k, choice_zh, choice_en, a Python file, or a program"
                            + " with its arguments in quotes. With --environment, a program's reward is added to the environment's.")
    private String reward;

    @Mixin
    private EnvironmentOptions environment;

    @Option(
            names = "--teacher",
            paramLabel = "TEACHER",
            description = "Distil this model into MODEL: a hub name, a model folder or a run with the same tokenizer."
                    + " The data may then be prompts without answers.")
    private Path teacher;

    @Option(
            names = "--set",
            paramLabel = "a.b=c",
            description = "Replace a choice with a recipe key, such as train.seed=1; may be repeated.")
    private List<String> overrides = new ArrayList<>();

    @Option(names = "--resume", description = "Resume an interrupted run of the same command.")
    private boolean resume;

    @Option(
            names = "--wait",
            description = "With --cluster, wait for the job, and fetch its report and the model of its best step."
                    + " After an interruption, the same command waits again.")
    private boolean wait;

    @Mixin
    private ThinkingOption thinking;

    @Mixin
    private LocalTraining training;

    @Mixin
    private NotifyOption notify;

    @Mixin
    private DeviceChoice device;

    /** These options are forwarded to {@code steel submit} and {@code steel download}. */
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
        if (local && wait) {
            throw new IllegalArgumentException(
                    "--wait needs --cluster URL: give the cluster, or remove --wait to train on this machine");
        }
        if (!local && notify.isGiven()) {
            throw new IllegalArgumentException(
                    "--notify does not work with --cluster, because the job outlives the command:"
                            + " remove it, and ask the administrator to add the URL to steel.notify.webhooks-file");
        }
        return notify.around(spec, out, training, () -> finetune(local));
    }

    private int preview() throws Exception {
        Request request = request();
        requireInputs();
        Finetune.preview(request, training.overrides(), new CommandConsole(spec));
        return 0;
    }

    private int finetune(boolean local) throws Exception {
        Optional<TrainSpec.Device> requestedDevice = device.requested(overrides);
        // a cluster that cannot be reached is reported before any work
        JsonNode status = local ? null : cluster.client().status();
        Request request = request();
        FinetuneConsole console = new CommandConsole(spec);
        Finetune finetune = new Finetune(request, out, training.overrides(), console);
        if (finetune.isPlanned()) {
            finetune.requireResumable(resume || (wait && !finetune.hasLocalRun()), local);
            TrainSpec.Device originalDevice = device.requireSame(finetune.recipeFile(), "--out");
            if (local) {
                LocalDevices.gpus(Optional.of(originalDevice), console::println);
            }
        } else {
            if (!local) {
                cluster.client().requireAccess(finetune.rewardSources());
            }
            requireInputs();
            if (resume) {
                LocalTraining.sayNothingToResume(spec, out);
            }
            if (local) {
                finetune.planForThisMachine(requestedDevice);
            } else {
                finetune.planForCluster(status, requestedDevice, jobResults());
            }
        }
        if (wait) {
            requireReport(finetune);
        }
        return local ? train(finetune) : submit(finetune);
    }

    /** Refuses to wait for a report that cannot come, before a job is submitted. */
    private void requireReport(Finetune finetune) throws IOException {
        if (!finetune.asksForReport()) {
            throw new IllegalArgumentException(finetune.recipeFile()
                    + " asks for no report, because it was planned for this machine or an earlier release, or with"
                    + " report.minutes=0: give --resume instead of --wait, and fetch the model with steel download");
        }
        Optional<String> job = finetune.sourceJob();
        try {
            job.ifPresent(cluster.client()::job);
        } catch (CommandFailure e) {
            if (e.exitCode() != CommandFailure.NOT_FOUND) {
                throw e;
            }
            throw new CommandFailure(
                    CommandFailure.NOT_FOUND,
                    out + " has the model of job " + job.orElseThrow() + ", which is not on this cluster:"
                            + " to train again, name another folder with --out",
                    e);
        }
    }

    private JobResults jobResults() throws IOException {
        if (cluster.client().hasReports()) {
            return wait ? JobResults.REPORT_AND_BEST_STEP : JobResults.REPORT;
        }
        if (wait) {
            throw new IllegalArgumentException(
                    "the cluster has an earlier release, whose jobs write no report: upgrade it,"
                            + " or remove --wait and fetch the model with steel download");
        }
        return JobResults.MODEL;
    }

    private int train(Finetune finetune) throws Exception {
        Recipe recipe = finetune.beforeTraining();
        if (!finetune.isExported()) {
            int exitCode = training.run(
                    spec, recipe, finetune.recipeFile().toString(), finetune.runFolder(), finetune.timing(recipe));
            if (!training.succeeded()) {
                return exitCode;
            }
        }
        return print(finetune.afterTraining(recipe), Optional.empty());
    }

    private int print(FinetuneReport report, Optional<String> job) {
        report.lines(out, columns.asArguments(), job).forEach(spec.commandLine().getOut()::println);
        spec.commandLine().getOut().flush();
        report.warning().ifPresent(spec.commandLine().getErr()::println);
        return 0;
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

        if (teacher != null && reward != null) {
            throw new IllegalArgumentException(
                    "--teacher and --reward exclude each other: distil first, and then fine-tune the result with --reward");
        }
        if (qlora && full) {
            throw new IllegalArgumentException("--qlora and --full exclude each other: give one of them");
        }
        FinetuneRule.Method method = lora ? FinetuneRule.Method.LORA : FinetuneRule.Method.AUTO;
        if (qlora || overrides.contains("lora.base=nf4")) {
            method = FinetuneRule.Method.QLORA;
        }
        List<String> settings = new ArrayList<>(overrides);
        if (thinking.mode() != Thinking.AUTO) {
            if (overrides.stream().anyMatch(set -> set.startsWith(Request.THINKING_OVERRIDE_PREFIX))) {
                throw new IllegalArgumentException(
                        "--thinking and --set data.thinking are the same setting: give one of them");
            }
            settings.add(Request.THINKING_OVERRIDE_PREFIX + thinking.mode().key());
        }
        environment.url().ifPresent(url -> settings.add(FixedRecipeKeys.ENVIRONMENT_URL + "=" + TextNode.valueOf(url)));
        environment.turns().ifPresent(turns -> settings.add("grpo.environment.turns=" + turns));
        boolean hasEnvironment = Request.namesEnvironment(settings);
        if (hasEnvironment && (teacher != null || textField != null)) {
            throw new IllegalArgumentException(
                    "--environment trains with GRPO on episodes: give it without --teacher and --text-field");
        }
        return new Request(
                modelName(model),
                data.stream().map(FinetuneCommand::absolute).distinct().toList(),
                validation.stream().map(FinetuneCommand::absolute).distinct().toList(),
                textField == null ? columns.byRole() : DataLayout.documentsIn(textField),
                RewardArgument.words(reward, hasEnvironment),
                full ? FinetuneRule.Method.FULL : method,
                minutes,
                settings,
                formatOptions
                        .withDefaults(TextFileOptions.DEFAULT)
                        .withField(textField == null ? TextField.TEXT : new TextField(textField)),
                teacher == null ? "" : modelName(teacher));
    }

    /** Returns a hub name unchanged, and a path in absolute form. */
    private static String modelName(Path model) {
        boolean onHub = HubName.parseUnlessLocal(model.toString(), Path.of("")).isPresent();
        return (onHub ? model : absolute(model)).toString();
    }

    private static Path absolute(Path path) {
        return HubData.fromPath(path).isPresent() ? path : path.toAbsolutePath().normalize();
    }

    private static void requireExisting(List<Path> paths, String option) throws IOException {
        for (Path path : paths) {
            if (!Files.exists(path) && HubData.fromPath(path).isEmpty()) {
                throw new NoSuchFileException(
                        path + ": there is no such file or folder; check the path given with " + option);
            }
        }
    }

    private void requireInputs() throws IOException {
        requireExisting(data, "--data");
        requireExisting(validation, "--validation");
        requireModel(model);
        if (teacher != null) {
            requireModel(teacher);
        }
    }

    private void requireModel(Path name) throws IOException {
        RopeCheck.require(HubArguments.resolveToLocal(spec, name, HubPart.CONFIG));
        if (Path.of(modelName(name)).isAbsolute()) {
            ModelFolder.open(StepName.folderOf(name)).close();
        }
    }

    private int submit(Finetune finetune) throws Exception {
        Path recipe = finetune.recipeFile();
        Path dir = finetune.plannedFolder();
        List<String> arguments = new ArrayList<>(List.of(
                recipe.toString(),
                "--name=" + dir.getFileName(),
                // An idempotency key, so that --resume finds the existing job instead of submitting another.
                "--key=finetune-"
                        + UUID.nameUUIDFromBytes(
                                (dir + " " + Files.getLastModifiedTime(recipe)).getBytes(StandardCharsets.UTF_8))));
        finetune.resumeOverrides().forEach(override -> arguments.add("--set=" + override));
        String id = runOnCluster("submit", new SubmitCommand(), arguments);
        spec.commandLine().getOut().println(id);
        spec.commandLine().getOut().flush();
        String outcome = resume ? resumeJob(id) : "Submitted.";
        if (wait) {
            spec.commandLine()
                    .getErr()
                    .println(outcome
                            + " If this command is interrupted, the job continues, and the same command waits again.");
            return fetchResults(finetune, id);
        }
        spec.commandLine()
                .getErr()
                .println(outcome + " With the same --cluster, steel logs " + id
                        + " shows its progress, and steel download " + id + " fetches the model.");
        return 0;
    }

    private int fetchResults(Finetune finetune, String id) throws Exception {
        Finetune.Download download = (step, dtype, title, target) -> runOnCluster(
                "download",
                new DownloadCommand(),
                List.of(
                        id,
                        "--step=" + step,
                        "--dtype=" + (dtype == DType.BF16 ? "bfloat16" : "float32"),
                        "--name=" + title,
                        "--out=" + target));
        return print(finetune.afterJob(id, JobReport.await(spec, cluster.client(), id), download), Optional.of(id));
    }

    /** Resumes the job if it or its report has not succeeded, and returns a sentence about it. */
    private String resumeJob(String id) throws IOException {
        ApiClient client = cluster.client();
        JsonNode job = client.job(id);
        String state = job.path("state").asText();
        if (ReasonJson.read(job).items().stream().anyMatch(caveat -> caveat.is(ReasonCode.REPORT_MISSING))) {
            client.change(id, "resume", JSON.createObjectNode());
            return "The job computes its report again.";
        }
        if (state.equals("stopped") || state.equals("failed")) {
            client.change(id, "resume", JSON.createObjectNode());
            return "Resumed the " + state + " job.";
        }
        return "Submitted; the job's state is " + state + ".";
    }

    /** Runs another command with this one's cluster, and returns its standard output. */
    private String runOnCluster(String name, Callable<Integer> command, List<String> own) throws Exception {
        List<String> arguments = new ArrayList<>(own);
        for (String option : CLUSTER_OPTIONS) {
            Object value = spec.commandLine().getParseResult().matchedOptionValue(option, null);
            if (value != null) {
                arguments.add(option + "=" + value);
            }
        }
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
