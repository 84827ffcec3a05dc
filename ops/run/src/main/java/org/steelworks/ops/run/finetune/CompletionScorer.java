package org.steelworks.ops.run.finetune;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reward.EpisodePlayer;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.reward.RewardFunction;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.core.reward.RewardFunction.Group;
import org.steelworks.core.reward.RewardFunction.ScoredAnswer;
import org.steelworks.core.reward.ScoringProgram;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.data.clean.Verdict;
import org.steelworks.eval.inference.TextGenerator;
import org.steelworks.eval.task.answer.ExtractedAnswer;
import org.steelworks.eval.task.answer.FinalAnswer;
import org.steelworks.eval.task.reward.AnswerKey;
import org.steelworks.eval.task.reward.RewardRule;
import org.steelworks.ops.run.episode.ChatEpisodeFormat;
import org.steelworks.ops.run.episode.Environment;
import org.steelworks.ops.run.episode.EpisodeFormat;
import org.steelworks.ops.run.episode.EpisodeJudge.Finished;
import org.steelworks.ops.run.episode.Episodes;
import org.steelworks.ops.run.episode.OpenEnv;
import org.steelworks.text.chat.ChatTemplate;
import org.steelworks.text.chat.Reasoning;
import org.steelworks.text.chat.ReasoningTags;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Computes rewards for completions with the recipe's built-in rule or the user's reward program. Opens the tokenizer
 * lazily, because a worker is assigned to a run before it has the run's files.
 */
public final class CompletionScorer implements RewardFunction {
    private final Path folder;
    private final boolean includesPrompt;

    private final List<Integer> listedEnds;
    /** Null if a program or an environment computes the rewards. */
    private final RewardRule rule;
    /** Null if the recipe has none. It starts when the first score is needed. */
    private final RewardPool program;

    private Tokenizer tokenizer;
    private Tokenizer earlierTokenizer;

    private final ObjectiveSpec.Grpo settings;
    /** Null until they are needed. */
    private Episodes episodes;

    private volatile Consumer<Reason> waitListener = reason -> {};

    /** @param folder the folder of the run's tokenizer */
    public CompletionScorer(ObjectiveSpec.Grpo settings, Path folder) {
        this.settings = settings;
        this.folder = folder;
        this.includesPrompt = settings.seesAll();

        this.listedEnds = settings.listedEnds();
        boolean usesProgram = !settings.command().isEmpty();
        this.rule = usesProgram || settings.reward().isEmpty() ? null : RewardRule.named(settings.reward());
        this.program = usesProgram
                ? new RewardPool(
                        settings.command(), settings.feedback(), ScoringProgram.DEFAULT_TIMEOUT, settings.confined())
                : null;
    }

    /** Returns a run's reward function, or null if it has no rewards. */
    public static CompletionScorer of(RunSetup setup) {
        return setup.traits().kind().hasRewards()
                ? new CompletionScorer(setup.objective().grpo(), Path.of(setup.init()))
                : null;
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

    /** Returns the tokenizer as the release that stored a row read it. */
    private Tokenizer tokenizer(RewardRow row) {
        if (row.knowsListedTokens()) {
            return tokenizer();
        }
        if (earlierTokenizer == null) {
            try {
                earlierTokenizer = Tokenizer.openWithoutListedTokens(folder);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return earlierTokenizer;
    }

    @Override
    public List<ScoredAnswer> score(int[] prompt, String json, List<Answer> completions, Runnable heartbeat) {
        return scoreAll(List.of(new Group(prompt, json, completions)), heartbeat)
                .get(0);
    }

    @Override
    public List<List<ScoredAnswer>> scoreAll(List<Group> groups, Runnable heartbeat) {
        if (program == null) {
            return groups.stream().map(group -> scoreWithRule(group, heartbeat)).toList();
        }
        List<Unscored> all = new ArrayList<>();
        for (Group group : groups) {
            RewardRow row = RewardRow.of(group.row());
            String prompt = prompt(group.prompt(), group.row());
            for (Answer answer : group.answers()) {
                String text = text(row, answer);
                boolean isCutOff = !answer.hasStopToken();
                RewardLine line = settings.feedback().hasEarlierInput() || !row.hasCurrentScoring()
                        ? row.earlierLine(prompt, text, isCutOff)
                        : row.line(prompt, text, isCutOff);
                all.add(new Unscored(line, text, isCutOff));
            }
        }
        Iterator<ScoredAnswer> scores = scoreWithProgram(all, heartbeat).iterator();
        return groups.stream()
                .map(group ->
                        group.answers().stream().map(answer -> scores.next()).toList())
                .toList();
    }

    private List<ScoredAnswer> scoreWithRule(Group group, Runnable heartbeat) {
        RewardRow row = RewardRow.of(group.row());
        return group.answers().stream()
                .map(completion -> {
                    heartbeat.run();
                    String text = text(row, completion);
                    return scoreWithRule(row, completion, text, ruleInput(row, group.prompt(), completion, text));
                })
                .toList();
    }

    @Override
    public String text(String row, Answer answer) {
        return text(RewardRow.of(row), answer);
    }

    private String text(RewardRow row, Answer answer) {
        return row.hasCurrentScoring()
                ? TextGenerator.text(tokenizer(row), answer.ids(), answer.hasStopToken() && row.dropsEndToken())
                : tokenizer(row).decode(answer.ids(), true);
    }

    /** Returns the program's score for each episode, in order. */
    List<ScoredAnswer> scoreEpisodes(List<Finished> finished, Runnable heartbeat) {

        return scoreWithProgram(
                finished.stream()
                        .map(episode -> new Unscored(
                                RewardRow.of(episode.row())
                                        .line(
                                                episode.prompt(),
                                                episode.completion(),
                                                episode.isCutOff(),
                                                episode.messages()),
                                episode.completion(),
                                episode.isCutOff()))
                        .toList(),
                heartbeat);
    }

    @Override
    public void finish(Runnable heartbeat) {
        if (program != null) {
            program.finish(heartbeat);
        }
    }

    @Override
    public Optional<EpisodePlayer> episodes() {
        if (episodes == null && settings.feedback().hasEnvironment()) {
            return Optional.of(episodes(
                    OpenEnv.connect(settings.feedback().environment(), reason -> waitListener.accept(reason)),
                    ChatEpisodeFormat.open(folder, tokenizer())));
        }
        return Optional.ofNullable(episodes);
    }

    /** Creates the player for a command that has its own connection and chat format. This object closes the environment. */
    public EpisodePlayer episodes(Environment environment, EpisodeFormat format) {
        episodes =
                new Episodes(settings, environment, format, this::text, program == null ? null : this::scoreEpisodes);
        return episodes;
    }

    @Override
    public void setWaitListener(Consumer<Reason> listener) {
        waitListener = listener;
    }

    @Override
    public Reason warning() {
        return Stream.of(
                        program == null ? Reason.NONE : program.warning(),
                        episodes == null ? Reason.NONE : episodes.warning())
                .reduce(Reason.NONE, Reason::and);
    }

    ReasoningTags reasoningTags() {
        return tokenizer().reasoningTags();
    }

    /** Whether a prompt ends inside a reasoning block. */
    boolean opensReasoning(int[] prompt) {
        return Reasoning.endsWithOpenTag(tokenizer().decode(prompt, false));
    }

    /** Returns the answer after the reasoning, with the prompt before it if the rule sees all. */
    private String ruleInput(RewardRow row, int[] prompt, Answer completion, String text) {
        String answer = row.hasCurrentScoring()
                ? FinalAnswer.of(
                        FinalAnswer.withOpeningTag(
                                text, opensReasoning(prompt), tokenizer(row).reasoningTags()),
                        tokenizer(row).reasoningTags())
                : text;
        if (!includesPrompt) {
            return answer;
        }
        return answer.equals(text)
                ? decodeFullSequence(row, prompt, completion)
                : tokenizer(row).decode(prompt, false) + answer;
    }

    /** Decodes prompt and completion with their special tokens, which is the input of Steel-LLM's reward rules. */
    private String decodeFullSequence(RewardRow row, int[] prompt, Answer completion) {
        return tokenizer(row)
                .decode(
                        IntStream.concat(IntStream.of(prompt), IntStream.of(completion.ids()))
                                .toArray(),
                        false);
    }

    private ScoredAnswer scoreWithRule(RewardRow row, Answer completion, String text, String ruleInput) {
        AnswerKey reference = row.referenceAnswer()
                .orElseThrow(
                        () -> new RewardFailed("a prompt has no 'answer' to compare answers with: " + row.fields()));
        Optional<ExtractedAnswer> extracted = rule.extract(ruleInput, reference);
        AnswerKey canonical = row.canonicalReferenceAnswer().orElse(reference);
        if (extracted.isPresent()
                && (rule.isRight(extracted.get(), reference) || rule.isRight(extracted.get(), canonical))) {
            return new ScoredAnswer(text, 1, Verdict.RIGHT);
        }
        boolean explicitAnswer = extracted.isPresent() && !extracted.get().guessed();
        Verdict fallbackVerdict = extracted.isPresent() ? Verdict.WRONG : Verdict.NO_ANSWER;
        return new ScoredAnswer(
                text,
                0,
                explicitAnswer ? Verdict.WRONG : completion.hasStopToken() ? fallbackVerdict : Verdict.CUT_OFF);
    }

    private record Unscored(RewardLine line, String text, boolean isCutOff) {}

    private List<ScoredAnswer> scoreWithProgram(List<Unscored> all, Runnable heartbeat) {
        List<RewardReply.Reward> rewards =
                program.rewards(all.stream().map(Unscored::line).toList(), heartbeat);
        return IntStream.range(0, all.size())
                .mapToObj(i ->
                        scored(all.get(i).text(), rewards.get(i), all.get(i).isCutOff()))
                .toList();
    }

    private static ScoredAnswer scored(String text, RewardReply.Reward reward, boolean isCutOff) {
        Verdict fallbackVerdict = isCutOff ? Verdict.CUT_OFF : Verdict.WRONG;
        return new ScoredAnswer(
                text, reward.total(), reward.total() > 0 ? Verdict.RIGHT : fallbackVerdict, reward.parts());
    }

    @Override
    public String prompt(int[] prompt, String row) {
        return RewardRow.of(row).prompt().orElseGet(() -> tokenizer().decode(prompt, false));
    }

    @Override
    public Set<Integer> stopTokens() {
        Set<Integer> eosTokenIds;
        try {
            eosTokenIds = RolloutEnds.implied(folder, tokenizer());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        eosTokenIds.addAll(listedEnds);
        if (eosTokenIds.isEmpty()) {
            throw new RewardFailed("the tokenizer in " + folder + " has neither " + ChatTemplate.END
                    + " nor another token that ends an answer: set model.tokenizer to a tokenizer that has one");
        }
        return eosTokenIds;
    }

    @Override
    public void close() {
        if (episodes != null) {
            episodes.close();
        }
        if (earlierTokenizer != null) {
            earlierTokenizer.close();
        }
        if (tokenizer != null) {
            tokenizer.close();
        }
        if (program != null) {
            program.close();
        }
    }
}
