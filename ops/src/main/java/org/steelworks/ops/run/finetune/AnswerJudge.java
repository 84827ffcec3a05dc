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
import org.steelworks.eval.task.answer.Found;
import org.steelworks.eval.task.reward.AnswerKey;
import org.steelworks.eval.task.reward.RewardRule;
import org.steelworks.text.chat.ChatTemplate;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Judges answers as a run's recipe says: by a built-in rule, or by the user's own program. Opens the tokenizer when it is first
 * needed, for a worker knows its run before it has the run's files.
 */
public final class AnswerJudge implements RewardFunction {
    private final Path folder;
    private final boolean seesAll;
    private final List<Integer> listedEnds;
    /** Null where a program rewards. */
    private final RewardRule rule;
    /** Null where a rule does. */
    private final RewardProgram program;

    private Tokenizer tokenizer;

    /** @param folder with the run's tokenizer */
    AnswerJudge(ObjectiveSpec.Grpo settings, Path folder) {
        this.folder = folder;
        this.seesAll = settings.seesAll();
        this.listedEnds = settings.listedEnds();
        boolean asked = !settings.command().isEmpty();
        this.rule = asked ? null : RewardRule.named(settings.reward());
        this.program = asked ? new RewardProgram(settings.command(), RewardProgram.LIMIT, settings.confined()) : null;
    }

    /** That of a run; null where its model writes no answers. */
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
    public List<Judged> judge(int[] prompt, String json, List<Answer> answers, Runnable working) {
        RewardRow row = RewardRow.of(json);
        String asked = prompt(prompt, json);
        return answers.stream()
                .map(answer -> {
                    working.run();
                    String text = tokenizer().decode(answer.ids(), true);
                    return program == null
                            ? byRule(row, answer, text, seesAll ? all(prompt, answer) : text)
                            : byProgram(row, asked, answer, text, working);
                })
                .toList();
    }

    /** Prompt and answer with their special tokens, as the original's rules are given them. */
    private String all(int[] prompt, Answer answer) {
        return tokenizer()
                .decode(
                        IntStream.concat(IntStream.of(prompt), IntStream.of(answer.ids()))
                                .toArray(),
                        false);
    }

    private Judged byRule(RewardRow row, Answer answer, String text, String seen) {
        AnswerKey key = row.key()
                .orElseThrow(
                        () -> new RewardFailed("a prompt has no 'answer' to compare answers with: " + row.fields()));
        Optional<Found> found = rule.find(seen, key);
        AnswerKey canonical = row.canonicalKey().orElse(key);
        if (found.isPresent() && (rule.isRight(found.get(), key) || rule.isRight(found.get(), canonical))) {
            return new Judged(text, 1, Verdict.RIGHT);
        }
        boolean said = found.isPresent() && !found.get().guessed();
        Verdict without = found.isPresent() ? Verdict.WRONG : Verdict.NO_ANSWER;
        return new Judged(text, 0, said ? Verdict.WRONG : answer.ended() ? without : Verdict.CUT_OFF);
    }

    private Judged byProgram(RewardRow row, String asked, Answer answer, String text, Runnable working) {
        double reward = program.reward(row.line(asked, text), working);
        Verdict without = answer.ended() ? Verdict.WRONG : Verdict.CUT_OFF;
        return new Judged(text, reward, reward > 0 ? Verdict.RIGHT : without);
    }

    @Override
    public String prompt(int[] prompt, String row) {
        return RewardRow.of(row).prompt().orElseGet(() -> tokenizer().decode(prompt, false));
    }

    @Override
    public Set<Integer> ends() {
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

    /** The tokens that end an answer for workers that read a tokenizer's folder. */
    public static Set<Integer> ends(Path folder) throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(folder)) {
            return ends(folder, tokenizer);
        }
    }

    /** The end tokens of a new run's generation settings that workers do not find in the folder of its starting weights. */
    static List<Integer> listedEnds(TrainedPrompt prompt, Path start) throws IOException {
        Set<Integer> found = ends(start);
        return ModelUsage.endIds(prompt.generation()).stream()
                .filter(id -> !found.contains(id))
                .toList();
    }

    /** The end token of a template counts only where the folder names it: runs of earlier versions must resume to the same bits. */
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
