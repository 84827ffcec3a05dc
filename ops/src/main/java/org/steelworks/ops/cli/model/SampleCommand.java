package org.steelworks.ops.cli.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.steelworks.core.hub.DataPart;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.Thinking;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelChoice;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.DataArguments;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.run.finetune.RejectionSampler;
import org.steelworks.ops.run.finetune.SamplePrompts;
import org.steelworks.ops.run.finetune.SampledAnswers;
import org.steelworks.ops.run.play.EpisodeSampler;
import org.steelworks.ops.run.play.EpisodeSettings;
import org.steelworks.ops.run.play.LiveEpisodes;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code steel sample}: rejection sampling. Generates several answers per prompt, and keeps the correct ones as
 * training data.
 */
@Command(
        name = "sample",
        description = "Generate answers, and keep the correct ones as data (rejection sampling).",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Writes all answers to answers.jsonl, and the correct ones to right.jsonl as conversations"
                    + " for an sft recipe. With --environment, each answer is a whole episode, which is correct if its reward is above 0. After an interruption, run the same command to resume."
        })
public final class SampleCommand implements Callable<Integer> {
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
            names = "--prompts",
            required = true,
            paramLabel = "F",
            converter = DataArguments.PathOrHub.class,
            description = "File of prompts, in any format that a grpo recipe reads."
                    + " Also takes hf://datasets/owner/name/FILE.")
    private Path prompts;

    @Mixin
    private ColumnOptions columns;

    @Option(names = "--out", required = true, paramLabel = "DIR", description = "Output folder.")
    private Path out;

    @Option(names = "--completions", paramLabel = "N", description = "Answers per prompt (default: ${DEFAULT-VALUE}).")
    private int completions = 5;

    @Option(
            names = "--max-new-tokens",
            paramLabel = "N",
            description =
                    "Maximum number of tokens per answer, or per episode with its replies (default: ${DEFAULT-VALUE}).")
    private int maxNewTokens = 1024;

    @Option(
            names = "--reward",
            paramLabel = "RULE",
            description =
                    "Reward function that checks the answers: gsm8k, choice_zh or choice_en"
                            + " (default: ${DEFAULT-VALUE}). With --environment: a Python file, or a program with its arguments in quotes, whose reward is added (default: none).")
    private String reward = "gsm8k";

    @Option(
            names = "--reward-command",
            arity = "1..*",
            paramLabel = "PROGRAM",
            description = "External reward program to use instead, as in grpo.reward.command.")
    private List<String> rewardCommand = List.of();

    @Mixin
    private EpisodeOptions episodes;

    @Mixin
    private SamplingOptions sampling;

    @Mixin
    private BaseOption base;

    @Mixin
    private InferenceOptions device;

    @Override
    public Integer call() throws IOException {
        prompts = DataArguments.local(spec, prompts, DataPart.of(DataPart.Kind.TRAIN), null);
        if (Files.isDirectory(prompts)) {
            throw new IOException("--prompts names a folder or a whole data set: name one file in it");
        }
        if (!Files.isRegularFile(prompts)) {
            prompts = copyOfPipe(prompts);
        }
        if (completions < 1 || maxNewTokens < 1) {
            throw new CommandFailure(CommandFailure.USAGE, "--completions and --max-new-tokens must be at least 1");
        }
        if (episodes.isGiven()) {
            try {
                sampleEpisodes();
            } catch (RewardFailed e) {
                throw EpisodeOptions.withOptionNames(e);
            }
        } else {
            sampleAnswers();
        }
        writeCorrectAnswers();
        return 0;
    }

    private void sampleAnswers() throws IOException {
        if (!ObjectiveSpec.Grpo.REWARDS.contains(reward)) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "--reward " + reward + ": give one of " + ObjectiveSpec.Grpo.REWARDS);
        }
        ObjectiveSpec.Grpo rewardSpec = new ObjectiveSpec.Grpo(
                completions,
                0,
                maxNewTokens,
                1,
                1,
                0,
                0,
                0,
                false,
                ObjectiveSpec.Mean.TOKEN,
                reward,
                rewardCommand,
                false,
                false);
        List<SamplePrompts.Row> rows = rows(
                SampledAnswers.isOfEarlierRelease(out)
                        ? SamplePrompts.readAsEarlierRelease(prompts, rewardSpec)
                        : SamplePrompts.read(prompts, columns.byRole(), rewardSpec));
        ModelConventions conventions = conventions();
        Sampling samplingSettings = sampling.of(conventions.sampling());
        try (LanguageModel languageModel = recordAndLoad(samplingSettings, Optional.empty())) {
            new RejectionSampler(
                            languageModel,
                            conventions.tokenizer().orElse(model.path()),
                            new RejectionSampler.Settings(completions, maxNewTokens, samplingSettings, rewardSpec),
                            this::printWarning)
                    .write(rows, out, (done, line) -> printProgress(done, rows.size(), line));
        }
    }

    private void sampleEpisodes() throws IOException {
        if (spec.commandLine().getParseResult().hasMatchedOption("--reward")) {
            if (!rewardCommand.isEmpty()) {
                throw new CommandFailure(
                        CommandFailure.USAGE, "--reward and --reward-command both name the program: give one of them");
            }
            rewardCommand = RewardArgument.words(reward, true);
        }
        reward = "";
        EpisodeSettings settings = episodes.settings(rewardCommand, maxNewTokens);
        List<SamplePrompts.Row> rows = rows(SamplePrompts.read(prompts, columns.byRole(), settings.grpo()));
        Sampling samplingSettings = sampling.of(conventions().sampling());
        if (samplingSettings.greedy() && completions > 1) {
            printWarning(
                    "decoding is greedy, so a row's episodes differ only if the environment does: give --temperature 1");
        }
        Consumer<String> messages = spec.commandLine().getErr()::println;
        LiveEpisodes.capacity(settings.environment(), 1, messages);
        try (LanguageModel languageModel = recordAndLoad(samplingSettings, Optional.of(settings))) {
            new EpisodeSampler(languageModel, settings, completions, samplingSettings, messages)
                    .write(rows, out, (done, line) -> printProgress(done, rows.size(), line));
        }
    }

    private List<SamplePrompts.Row> rows(SamplePrompts read) {
        read.report().forEach(spec.commandLine().getErr()::println);

        sampling.check();
        return read.rows();
    }

    /** Records the settings in the output folder, or checks them against it, and then loads the model. */
    private LanguageModel recordAndLoad(Sampling samplingSettings, Optional<EpisodeSettings> settings)
            throws IOException {
        ModelChoice choice = new ModelChoice(model.path(), tokenizer, base.folder(), Thinking.AUTO);
        new SampleSettings(
                        choice,
                        prompts,
                        columns.byRole(),
                        completions,
                        maxNewTokens,
                        reward,
                        rewardCommand,
                        samplingSettings,
                        settings)
                .recordOrCheck(out)
                .forEach(this::printWarning);
        LanguageModel loaded = LanguageModel.load(choice, device.modelDeviceOnAllCores());
        loaded.notes().forEach(spec.commandLine().getErr()::println);
        return loaded;
    }

    /** A pipe can be read only once, and its format is detected before its rows are read. */
    static Path copyOfPipe(Path pipe) throws IOException {
        try (InputStream in = Files.newInputStream(pipe)) {
            Path copy = Files.createTempFile("prompts", ".jsonl");
            copy.toFile().deleteOnExit();
            // Without the buffer, some JDKs copy from channel to channel, and seek in the pipe.
            try (OutputStream file = new BufferedOutputStream(Files.newOutputStream(copy))) {
                in.transferTo(file);
            }
            return copy;
        }
    }

    private ModelConventions conventions() throws IOException {
        try (ModelFolder folder = ModelFolder.open(model.path(), base.folder())) {
            return ModelConventions.of(folder, tokenizer);
        }
    }

    private void printWarning(String warning) {
        spec.commandLine().getErr().println("warning: " + warning);
    }

    private void printProgress(long done, int total, ObjectNode line) {
        long correct = 0;
        for (JsonNode answer : line.path("answers")) {
            correct += SampledAnswers.isCorrect(answer) ? 1 : 0;
        }
        spec.commandLine()
                .getErr()
                .println(String.format(
                        Locale.ROOT, "  prompt %d/%d  %d of %d right", done, total, correct, completions));
    }

    private void writeCorrectAnswers() throws IOException {
        SampledAnswers.Counts counts = SampledAnswers.writeCorrect(out);
        if (counts.cutOff() > 0) {
            spec.commandLine()
                    .getErr()
                    .println("warning: " + counts.cutOff() + " of " + counts.answers() + " answers were cut off, and "
                            + SampledAnswers.CORRECT + " leaves out the " + counts.correctCutOff()
                            + " right ones among them. Raise --max-new-tokens"
                            + (episodes.isGiven() ? " or --turns" : "") + ", with another --out");
        }
        spec.commandLine()
                .getOut()
                .println(counts.examples() + " right answers in " + out.resolve(SampledAnswers.CORRECT));
    }
}
