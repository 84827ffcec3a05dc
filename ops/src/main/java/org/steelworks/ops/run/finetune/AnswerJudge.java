package org.steelworks.ops.run.finetune;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.steelworks.checkpoint.huggingface.ModelUsage;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.reward.RewardFunction;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.eval.inference.TrainedPrompt;
import org.steelworks.eval.task.answer.ExtractedAnswer;
import org.steelworks.eval.task.reward.AnswerKey;
import org.steelworks.eval.task.reward.RewardRule;
import org.steelworks.text.chat.ChatTemplate;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Computes rewards for completions with the recipe's built-in rule or the user's reward program. Opens the tokenizer
 * lazily, because a worker is assigned to a run before it has the run's files.
 */
public final class AnswerJudge implements RewardFunction {
    private final Path folder;
    private final boolean includesPrompt;
    private final List<Integer> listedEnds;
    /** Null if a program computes the rewards. */
    private final RewardRule rule;
    /** Null if a rule computes the rewards. */
    private final RewardProgram program;

    private Tokenizer tokenizer;

    /** @param folder the folder of the run's tokenizer */
    AnswerJudge(ObjectiveSpec.Grpo settings, Path folder) {
        this.folder = folder;
        this.includesPrompt = settings.seesAll();
        this.listedEnds = settings.listedEnds();
        boolean usesProgram = !settings.command().isEmpty();
        this.rule = usesProgram ? null : RewardRule.named(settings.reward());
        this.program = usesProgram
                ? new RewardProgram(settings.command(), RewardProgram.DEFAULT_TIMEOUT, settings.confined())
                : null;
    }

    /** Returns a run's reward function, or null unless it is a GRPO run. */
    public static AnswerJudge of(RunSetup setup) {
        return setup.objective() == null || setup.objective().kind() != RunKind.GRPO
                ? null
                : new AnswerJudge(setup.objective().grpo(), Path.of(setup.init()));
    }

    private Tokenizer tokenizer() {
        if (tokenizer == null) {
            try {
                tokenizer = Tokenizer.open(folder);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return tokenizer;
    }

    @Override
    public List<Judged> judge(int[] prompt, String json, List<Answer> answers, Runnable heartbeat) {
        RewardRow row = RewardRow.of(json);
        String promptText = prompt(prompt, json);
        return answers.stream()
                .map(answer -> {
                    heartbeat.run();
                    String text = tokenizer().decode(answer.ids(), true);
                    return program == null
                            ? byRule(row, answer, text, includesPrompt ? all(prompt, answer) : text)
                            : byProgram(row, promptText, answer, text, heartbeat);
                })
                .toList();
    }

    /** Decodes prompt and completion with their special tokens, which is the input of Steel-LLM's reward rules. */
    private String all(int[] prompt, Answer answer) {
        return tokenizer()
                .decode(
                        IntStream.concat(IntStream.of(prompt), IntStream.of(answer.ids()))
                                .toArray(),
                        false);
    }

    private Judged byRule(RewardRow row, Answer answer, String text, String ruleInput) {
        AnswerKey key = row.key()
                .orElseThrow(
                        () -> new RewardFailed("a prompt has no 'answer' to compare answers with: " + row.fields()));
        Optional<ExtractedAnswer> found = rule.find(ruleInput, key);
        AnswerKey canonical = row.canonicalKey().orElse(key);
        if (found.isPresent() && (rule.isRight(found.get(), key) || rule.isRight(found.get(), canonical))) {
            return new Judged(text, 1, Verdict.RIGHT);
        }
        boolean explicitAnswer = found.isPresent() && !found.get().guessed();
        Verdict fallbackVerdict = found.isPresent() ? Verdict.WRONG : Verdict.NO_ANSWER;
        return new Judged(text, 0, explicitAnswer ? Verdict.WRONG : answer.ended() ? fallbackVerdict : Verdict.CUT_OFF);
    }

    private Judged byProgram(RewardRow row, String promptText, Answer answer, String text, Runnable heartbeat) {
        double reward = program.reward(row.line(promptText, text), heartbeat);
        Verdict fallbackVerdict = answer.ended() ? Verdict.WRONG : Verdict.CUT_OFF;
        return new Judged(text, reward, reward > 0 ? Verdict.RIGHT : fallbackVerdict);
    }

    @Override
    public String prompt(int[] prompt, String row) {
        return RewardRow.of(row).prompt().orElseGet(() -> tokenizer().decode(prompt, false));
    }

    @Override
    public Set<Integer> stopTokens() {
        Set<Integer> ends;
        try {
            ends = ends(folder, tokenizer());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        ends.addAll(listedEnds);
        if (ends.isEmpty()) {
            throw new RewardFailed("the tokenizer in " + folder + " has neither " + ChatTemplate.END
                    + " nor another token that ends an answer: set model.tokenizer to a tokenizer that has one");
        }
        return ends;
    }

    /** Returns the EOS token ids that workers derive from a tokenizer folder. */
    public static Set<Integer> ends(Path folder) throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(folder)) {
            return ends(folder, tokenizer);
        }
    }

    /**
     * Returns the EOS token ids in a new run's generation config that workers cannot derive from the initial model's
     * folder.
     */
    static List<Integer> listedEnds(TrainedPrompt prompt, Path start) throws IOException {
        Set<Integer> found = ends(start);
        return ModelUsage.endIds(prompt.generation()).stream()
                .filter(id -> !found.contains(id))
                .toList();
    }

    /**
     * A template's end token counts only if the folder declares it, so that runs of earlier versions resume
     * bit-exactly.
     */
    private static Set<Integer> ends(Path folder, Tokenizer tokenizer) throws IOException {
        Set<Integer> ends = new HashSet<>();
        Map<String, Integer> special = tokenizer.special().byText();
        Optional.ofNullable(special.get(ChatTemplate.END)).ifPresent(ends::add);
        tokenizer.special().eos().ifPresent(ends::add);
        ModelUsage.endToken(folder).map(special::get).ifPresent(ends::add);
        return ends;
    }

    @Override
    public void close() {
        if (tokenizer != null) {
            tokenizer.close();
        }
        if (program != null) {
            program.close();
        }
    }
}
