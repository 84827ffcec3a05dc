package org.steelworks.ops.cli.model;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.steelworks.core.hub.DataPart;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.spec.EvaluationSpec;
import org.steelworks.eval.episode.EpisodeEnvironment;
import org.steelworks.eval.run.EvalRun;
import org.steelworks.eval.run.EvalSpec;
import org.steelworks.eval.run.ExampleOptions;
import org.steelworks.eval.run.PromptOptions;
import org.steelworks.eval.run.RescoreRun;
import org.steelworks.eval.score.ScoreReport;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.eval.task.Style;
import org.steelworks.eval.task.reward.ExactMatch;
import org.steelworks.eval.task.reward.ExampleReward;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.DataArguments;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.ProgressLine;
import org.steelworks.ops.cli.console.ScoreText;
import org.steelworks.ops.run.finetune.EvalRewards;
import org.steelworks.ops.run.identity.ContentDigests;
import org.steelworks.ops.run.play.EvalEnvironment;
import org.steelworks.ops.run.scores.EvalTrust;
import org.steelworks.ops.run.scores.RunScores;
import org.steelworks.ops.run.scores.ScoredChapters;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel eval}: scores a model. */
@Command(
        name = "eval",
        description = "Evaluate a model on benchmarks, or on your own examples or text.",
        mixinStandardHelpOptions = true,
        subcommands = EvalCompareCommand.class,
        footer = {
            "",
            "Each task reads DIR/TASK, or otherwise DIR, in the dataset's published layout:",
            "  cmmlu          test/SUBJECT.csv and dev/SUBJECT.csv",
            "  ceval          val/SUBJECT_val.csv",
            "  mmlu           test/SUBJECT_test.csv",
            "  gsm8k          test.jsonl",
            "  humaneval      HumanEval.jsonl",
            "  hellaswag      hellaswag_val.jsonl",
            "  arc_easy       ARC-Easy-Test.jsonl",
            "  arc_challenge  ARC-Challenge-Test.jsonl",
            "  piqa           valid.jsonl and valid-labels.lst",
            "  winogrande     dev.jsonl",
            "  openbookqa     test.jsonl",
            "  ppl            a folder written by steel pack",
            "  bpb            any documents",
            "  examples       any fine-tuning examples",
            "",
            "--environment replaces --tasks. Results are written to D/MODEL/results_TIME.json and"
                    + " samples_TASK_TIME.jsonl. An interrupted evaluation resumes."
        })
public final class EvalCommand implements Callable<Integer> {
    private static final String NEWEST = "newest";

    @Spec
    private CommandSpec spec;

    @Mixin
    private ModelArgument model;

    @Option(
            names = "--tokenizer",
            paramLabel = "DIR",
            converter = HubArguments.Tokenizer.class,
            description = "Tokenizer folder or Hugging Face Hub name (default: the model's own tokenizer).")
    private Path tokenizer;

    @Option(
            names = "--tasks",
            split = ",",
            paramLabel = "TASK",
            description = "Tasks: cmmlu, ceval, mmlu, gsm8k, humaneval, ppl (perplexity), hellaswag, arc_easy,"
                    + " arc_challenge, piqa, winogrande, openbookqa, bpb (bits per byte), examples (your own).")
    private List<String> tasks;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            converter = DataArguments.PathOrHub.class,
            description =
                    "Folder with the tasks' datasets. For bpb and examples, it may be a file." + DataArguments.HELP)
    private Path data;

    @Option(names = "--out", paramLabel = "D", description = "Folder for the results.")
    private Path out;

    @Option(
            names = "--limit",
            paramLabel = "N",
            description = "Evaluate only the first N samples of each task or subject.")
    private Long limit;

    @Option(
            names = "--few-shot",
            paramLabel = "K",
            description = "Number of few-shot examples in each prompt (default: ${DEFAULT-VALUE}).")
    private int fewShot;

    @Option(
            names = "--chat",
            description = "Score cmmlu, like ceval, by generating a chat answer instead of comparing the"
                    + " log-likelihoods of the letters.")
    private boolean chat;

    @Option(
            names = "--letters",
            description = "Score ceval, like cmmlu, by the log-likelihoods of the letters instead of generating a chat"
                    + " answer.")
    private boolean letters;

    @Option(
            names = "--style",
            paramLabel = "STYLE",
            description = "Prompt style for cmmlu, ceval and mmlu: original (Steel-LLM's) or lm-eval"
                    + " (default: ${DEFAULT-VALUE}).")
    private String style = Style.ORIGINAL.key();

    @Option(
            names = "--split",
            paramLabel = "NAME",
            description = "Dataset split (default: val for ceval, hellaswag, piqa and winogrande, otherwise test)."
                    + " The answers of ceval's test split"
                    + " are not public, so a submission file is written for it.")
    private String split = "";

    @Option(
            names = "--reward",
            paramLabel = "REWARD",
            description =
                    "How to score examples: exact (match), a built-in reward of GRPO such as gsm8k, or the path"
                            + " of a reward program, such as ./reward.py (default: ${DEFAULT-VALUE}). With --environment: a Python file, or a program with its arguments in quotes, whose reward is added (default: none).")
    private String reward = EvaluationSpec.EXACT;

    @Mixin
    private EpisodeOptions episodes;

    @Option(
            names = "--max-new-tokens",
            paramLabel = "N",
            description =
                    "With --environment: maximum number of tokens in an episode after its prompt, with the replies (default: ${DEFAULT-VALUE}).")
    private int maxNewTokens = 1024;

    @Option(names = "--reasoned", description = "Use chain-of-thought prompts for ceval.")
    private boolean chainOfThought;

    @Option(names = "--partial", description = "Score a benchmark even if some of its subjects are missing.")
    private boolean partial;

    @Option(
            names = "--prompt-mappers",
            split = ",",
            paramLabel = "OPERATOR",
            description = "Preprocessing operators to apply to prompts, so that they match the training text, or none"
                    + " (default: those named in the dataset's prompts.json).")
    private List<String> promptMappers;

    @Option(
            names = "--checkpoints",
            paramLabel = "WHICH",
            description = "For a run folder: newest or all. all scores every checkpoint that has no score yet, and"
                    + " waits for new ones while the run trains (default: ${DEFAULT-VALUE}).")
    private String checkpoints = NEWEST;

    @Mixin
    private ColumnOptions columns;

    @Mixin
    private ClassesOption classes;

    @Option(
            names = "--baseline",
            paramLabel = "FILE",
            converter = DataArguments.PathOrHub.class,
            description = "With --classes: also score a bag-of-words classifier that is trained on these examples."
                    + DataArguments.HELP)
    private Path baseline;

    @Mixin
    private BaseOption base;

    @Mixin
    private ThinkingOption thinking;

    @Mixin
    private InferenceOptions device;

    @Option(names = "--json", description = "Print scores as JSON.")
    private boolean json;

    @Override
    public Integer call() throws IOException {
        requireOptions();
        if (episodes.isGiven()) {
            try {
                evaluateAll(new ExactMatch(), environment());
            } catch (RewardFailed e) {
                throw EpisodeOptions.withOptionNames(e);
            }
            return 0;
        }
        if (isGiven("--max-new-tokens")) {
            throw new IllegalArgumentException("--max-new-tokens limits episodes: add --environment, or omit it");
        }
        try (ExampleReward scorer = reward()) {
            evaluateAll(scorer, null);
        }
        return 0;
    }

    private boolean isGiven(String option) {
        return spec.commandLine().getParseResult().hasMatchedOption(option);
    }

    private EpisodeEnvironment environment() {
        tasks = Objects.requireNonNullElse(tasks, List.of(EvalTask.EXAMPLES.key()));
        if (!tasks.equals(List.of(EvalTask.EXAMPLES.key()))) {
            throw new IllegalArgumentException(
                    "--environment plays the rows of --data: omit --tasks, and evaluate the other tasks separately");
        }
        Stream.of("--classes", "--baseline", "--few-shot", "--prompt-mappers")
                .filter(this::isGiven)
                .findFirst()
                .ifPresent(option -> {
                    throw new IllegalArgumentException(
                            option + " does not apply to episodes: omit it, or omit --environment");
                });
        List<String> command = RewardArgument.words(isGiven("--reward") ? reward : null, true);
        return new EvalEnvironment(
                episodes.settings(command, maxNewTokens),
                new ContentDigests().program(command).digest().orElse(""),
                spec.commandLine().getErr()::println);
    }

    private ExampleReward reward() {
        Path program = Path.of(reward).toAbsolutePath().normalize();
        if (EvaluationSpec.REWARDS.contains(reward) || !(reward.contains("/") || Files.exists(program))) {
            return EvalRewards.named(reward);
        }
        if (!Files.isRegularFile(program) || !Files.isExecutable(program)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--reward " + reward + " is not an executable file: check the path, and run chmod +x on it");
        }
        List<String> command = List.of(program.toString());
        return EvalRewards.program(
                command,
                new ContentDigests().program(command).digest().orElse(program.toString()),
                warning -> spec.commandLine().getErr().println("warning: " + warning));
    }

    /** @param environment null unless the examples are episodes */
    private void evaluateAll(ExampleReward scorer, EpisodeEnvironment environment) throws IOException {
        List<EvalTask> evalTasks = tasks.stream().map(EvalTask::of).toList();
        data = DataArguments.local(spec, data, DataPart.ofEvaluation(tasks, split, fewShot > 0), out);
        baseline = DataArguments.local(spec, baseline, DataPart.of(DataPart.Kind.TRAIN), out);
        EvalSpec evalSpec = new EvalSpec(
                model.path(),
                tokenizer,
                evalTasks,
                data,
                out,
                limit == null ? EvalSpec.ALL : limit,
                fewShot,
                List.of("none").equals(promptMappers) ? List.of() : promptMappers,
                device.modelDevice(),
                new PromptOptions(
                        chat,
                        letters,
                        chainOfThought,
                        partial,
                        Style.of(style),
                        split,
                        scorer,
                        thinking.mode(),
                        new ExampleOptions(columns.byRole(), classes.isEnabled(), baseline, environment)),
                base.folder());
        switch (checkpoints) {
            case NEWEST -> evaluate(evalSpec, "");
            case "all" ->
                new RunEvaluations(
                                evalSpec,
                                spec.commandLine().getErr(),
                                (checkpoint, step) -> evaluate(checkpoint, "step " + step))
                        .follow();
            default ->
                throw new CommandFailure(
                        CommandFailure.USAGE, "--checkpoints is '" + checkpoints + "': give newest or all");
        }
    }

    /** @param heading the line to print above the scores; empty for none */
    private void evaluate(EvalSpec evalSpec, String heading) throws IOException {
        ScoreReport report = score(spec, evalSpec);
        PrintWriter err = spec.commandLine().getErr();
        if (report.resumed() > 0) {
            err.println(report.resumed() + " samples were already done and are reused");
        }
        PrintWriter out = spec.commandLine().getOut();
        if (!heading.isEmpty() && !json) {
            out.println(heading);
        }
        ScoreText.print(out, report, json);
        out.flush();
        err.println("results: " + report.results());
    }
    /** Evaluates with a progress line, prints the notes and records the scores in the model's run. */
    public static ScoreReport score(CommandSpec command, EvalSpec evalSpec) throws IOException {
        ScoredChapters chapters = ScoredChapters.read(evalSpec.model());
        ScoreReport report;
        try (ProgressLine progress = Invocation.of(command).progress("evaluating")) {
            report = EvalRun.runAnnotated(
                    evalSpec,
                    (task, done, total) -> progress.show(done, total, done + "/" + total + " " + task),
                    new EvalTrust(chapters));
        }
        PrintWriter err = command.commandLine().getErr();
        report.notes().forEach(err::println);
        RunScores.add(evalSpec, report, chapters, Clock.systemUTC()).ifPresent(err::println);
        return report;
    }

    /** Checks the required options here, because picocli would require them for subcommands such as rescore too. */
    private void requireOptions() {
        List<String> missing = Stream.of("--model", "--tasks", "--data", "--out")
                .filter(option -> !(option.equals("--tasks") && episodes.isGiven()))
                .filter(option -> option.equals("--model")
                        ? !model.isGiven()
                        : spec.findOption(option).getValue() == null)
                .toList();
        if (!missing.isEmpty()) {
            throw new ParameterException(spec.commandLine(), "Missing required options: " + String.join(", ", missing));
        }
    }

    @Command(
            name = "rescore",
            description = "Score the saved answers of an earlier evaluation again, without a model. The new results are"
                    + " written next to the old ones.",
            mixinStandardHelpOptions = true)
    int rescore(
            @Parameters(paramLabel = "DIR", description = "Results folder: the --out of an evaluation.") Path dir,
            @Option(names = "--json", description = "Print scores as JSON.") boolean asJson)
            throws IOException {
        ScoreReport report = RescoreRun.run(dir);
        PrintWriter err = spec.commandLine().getErr();
        report.notes().forEach(err::println);
        EvalTrust.storedWarning(List.of(report.results())).ifPresent(err::println);
        ScoreText.print(spec.commandLine().getOut(), report, asJson);
        err.println("results: " + report.results());
        return 0;
    }
}
