package org.steelworks.ops.cli.model;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.hub.DataPart;
import org.steelworks.core.reward.RewardFunction.Verdict;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.Thinking;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelChoice;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.DataArguments;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.run.finetune.RejectionSampler;
import org.steelworks.ops.run.finetune.SamplePrompts;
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
        description =
                "Rejection sampling: generate answers to prompts, and keep the correct ones as fine-tuning" + " data.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Writes all answers to answers.jsonl, and the correct ones to right.jsonl as conversations"
                    + " for an sft recipe. After an interruption, run the same command to resume."
        })
public final class SampleCommand implements Callable<Integer> {
    private static final String CORRECT_FILE = "right.jsonl";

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
            description =
                    "JSONL file with the fields prompt and answer." + " Also takes hf://datasets/owner/name/FILE.")
    private Path prompts;

    @Option(names = "--out", required = true, paramLabel = "DIR", description = "Output folder.")
    private Path out;

    @Option(names = "--completions", paramLabel = "N", description = "Answers per prompt (default: ${DEFAULT-VALUE}).")
    private int completions = 5;

    @Option(
            names = "--max-new-tokens",
            paramLabel = "N",
            description = "Maximum number of tokens per answer (default: ${DEFAULT-VALUE}).")
    private int maxNewTokens = 1024;

    @Option(
            names = "--reward",
            paramLabel = "RULE",
            description = "Reward function that checks the answers: gsm8k, choice_zh or choice_en"
                    + " (default: ${DEFAULT-VALUE}).")
    private String reward = "gsm8k";

    @Option(
            names = "--reward-command",
            arity = "1..*",
            paramLabel = "PROGRAM",
            description = "External reward program to use instead, as in grpo.reward.command.")
    private List<String> rewardCommand = List.of();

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
            throw new IOException("--prompts names a folder or a whole data set: name one JSONL file in it");
        }
        if (completions < 1 || maxNewTokens < 1) {
            throw new CommandFailure(CommandFailure.USAGE, "--completions and --max-new-tokens must be at least 1");
        }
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
        List<String> rows = SamplePrompts.read(prompts, rewardSpec);
        Sampling samplingSettings = sampling.of(model.path(), base.folder());
        ModelChoice choice = new ModelChoice(model.path(), tokenizer, base.folder(), Thinking.AUTO);
        new SampleSettings(choice, prompts, completions, maxNewTokens, reward, rewardCommand, samplingSettings)
                .recordOrCheck(out)
                .forEach(warning -> spec.commandLine().getErr().println("warning: " + warning));
        try (LanguageModel languageModel = LanguageModel.load(choice, device.modelDeviceOnAllCores())) {
            languageModel.notes().forEach(spec.commandLine().getErr()::println);
            new RejectionSampler(
                            languageModel,
                            tokenizerFolder(),
                            new RejectionSampler.Settings(completions, maxNewTokens, samplingSettings, rewardSpec))
                    .write(rows, out, (done, line) -> printProgress(done, rows.size(), line));
        }
        writeCorrectAnswers();
        return 0;
    }

    private Path tokenizerFolder() throws IOException {
        if (tokenizer != null) {
            return tokenizer;
        }
        try (ModelFolder folder = ModelFolder.open(model.path(), base.folder())) {
            return folder.tokenizer().orElse(model.path());
        }
    }

    private void printProgress(long done, int total, ObjectNode line) {
        long correct = 0;
        for (JsonNode answer : line.path("answers")) {
            correct += isCorrect(answer) ? 1 : 0;
        }
        spec.commandLine()
                .getErr()
                .println(String.format(
                        Locale.ROOT, "  prompt %d/%d  %d of %d right", done, total, correct, completions));
    }

    private static boolean isCorrect(JsonNode answer) {
        return answer.path("verdict").asText().equals(Verdict.RIGHT.key());
    }

    /** Writes the correct answers as conversations, without duplicates for a prompt. */
    private void writeCorrectAnswers() throws IOException {
        StringBuilder kept = new StringBuilder();
        int conversations = 0;
        for (String text : Files.readAllLines(out.resolve(RejectionSampler.ANSWERS))) {
            JsonNode line = JSON.readTree(text);
            Set<String> seen = new HashSet<>();
            for (JsonNode answer : line.path("answers")) {
                if (isCorrect(answer) && seen.add(answer.path("completion").asText())) {
                    ObjectNode example = JsonNodeFactory.instance.objectNode();
                    example.putArray("messages")
                            .add(message("user", line.path("prompt").asText()))
                            .add(message("assistant", answer.path("completion").asText()));
                    kept.append(example).append('\n');
                    conversations++;
                }
            }
        }
        new AtomicPublish(new DirectoryStore(out))
                .file("", CORRECT_FILE, kept.toString().getBytes(StandardCharsets.UTF_8));
        spec.commandLine().getOut().println(conversations + " right answers in " + out.resolve(CORRECT_FILE));
    }

    private static ObjectNode message(String role, String content) {
        return JsonNodeFactory.instance.objectNode().put("role", role).put("content", content);
    }
}
