package org.steelworks.ops.run.episode;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.core.reward.Episode;
import org.steelworks.core.reward.EpisodePlayer;
import org.steelworks.core.reward.Policy;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.core.reward.RewardFunction.ScoredAnswer;
import org.steelworks.core.reward.RewardFunction.Verdict;
import org.steelworks.core.reward.ScoreEntry;
import org.steelworks.core.spec.EnvironmentSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.ops.run.episode.Environment.Action;
import org.steelworks.ops.run.episode.EpisodeEntry.Reply;
import org.steelworks.ops.run.episode.EpisodeEntry.Turn;
import org.steelworks.text.chat.ParsedAnswer;

/**
 * The state of one episode, which takes the model's turns and their replies in alternation. It ends when the environment
 * is done, at a limit, or at an answer without a call if there are tools. Pure, apart from its conversation.
 */
final class RunningEpisode {
    /**
     * A reply with more characters than this for each token of {@code grpo.new_tokens} counts as too long without being
     * tokenized, and only its start is kept.
     */
    static final int MAX_CHARS_PER_TOKEN = 64;

    /** The result of a call that follows the one which ended the episode. */
    static final String NOT_SENT = "The episode has already ended.";

    private final ObjectiveSpec.Grpo settings;
    private final EpisodePlayer.Task task;
    private final int taskIndex;
    private final int index;
    private final EpisodeEntry.Opening opening;
    private final ArrayNode tools;
    private final EpisodeFormat.Conversation conversation;
    private final int promptMessages;
    private final List<Integer> completion = new ArrayList<>();
    private final List<Turn> turns = new ArrayList<>();

    /** The IDs before the next turn. They join the completion with that turn. */
    private int[] pending;

    private Answer lastTurn = new Answer(new int[0], false);
    private final List<NullRewards.Answered> answered = new ArrayList<>();
    private List<String> lastTools = List.of();
    private int lastActions;
    private boolean hasEnded;
    private boolean isCutOff;

    RunningEpisode(
            ObjectiveSpec.Grpo settings,
            EpisodeFormat format,
            EpisodePlayer.Task task,
            int taskIndex,
            int index,
            EpisodeEntry.Opening opening) {
        Environment.Opening parsed = opening.parsed();
        this.settings = settings;
        this.task = task;
        this.taskIndex = taskIndex;
        this.index = index;
        this.opening = opening;
        this.tools = parsed.tools();
        if (opening.observation().length() + opening.tools().length()
                > (long) MAX_CHARS_PER_TOKEN * settings.promptTokens()) {
            throw tooLong(opening.observation().length() + opening.tools().length() + " characters");
        }
        this.conversation = format.open(task.row(), parsed);
        this.promptMessages = conversation.messages().size();
        this.pending = conversation.prompt();
        if (pending.length > settings.promptTokens()) {
            throw tooLong(pending.length + " tokens");
        }
    }

    private RewardFailed tooLong(String size) {
        return new RewardFailed("an episode's prompt has " + size
                + " with its first observation and its tools, but grpo.prompt_tokens is "
                + settings.promptTokens()
                + ": raise it, or choose a shorter field with grpo.environment.observation. The row begins with "
                + InputReport.escapeControlCharacters(ChildProcess.truncate(task.row())));
    }

    boolean hasEnded() {
        return hasEnded;
    }

    Policy.Request nextRequest() {
        int used = turns.isEmpty() ? 0 : completion.size() + pending.length;
        return new Policy.Request(taskIndex, index, pending, settings.newTokens() - used, settings.newTokens());
    }

    /** Takes the model's turn, and returns what it asks of the environment. {@link #addReplies} must follow. */
    List<Action> addTurn(Answer turn) {
        if (!turns.isEmpty()) {
            IntStream.of(pending).map(MarkedToken::context).forEach(completion::add);
        }
        IntStream.of(turn.ids()).map(MarkedToken::target).forEach(completion::add);
        lastTurn = turn;
        ParsedAnswer parsed = conversation.addTurn(turn);
        if (!turn.hasStopToken()) {
            return List.of();
        }
        lastActions = Math.max(1, parsed.calls().size());
        lastTools = parsed.calls().stream().map(ParsedAnswer.Call::name).toList();
        return tools.isEmpty()
                ? List.of(new Action(null, parsed.content().strip()))
                : parsed.calls().stream()
                        .map(call -> new Action(call.name(), call.arguments()))
                        .toList();
    }

    /** Returns a reply as it is recorded. */
    Reply toRecorded(Environment.Reply reply) {
        String text = reply.text();
        if (isTooLong(text)) {
            int end = (int) maxChars();
            end += Character.isHighSurrogate(text.charAt(end - 1)) ? 1 : 0;
            text = text.substring(0, end) + " […" + (text.length() - end) + " characters…]";
        }
        return new Reply(text, reply.reward(), reply.isDone(), reply.isError(), reply.isFatal());
    }

    private long maxChars() {
        return (long) MAX_CHARS_PER_TOKEN * settings.newTokens();
    }

    private boolean isTooLong(String text) {
        return text.length() > maxChars();
    }

    void addReplies(List<Reply> replies) {
        turns.add(new Turn(ScoreEntry.digest(lastTurn), replies));
        for (int i = 0; i < replies.size(); i++) {
            answered.add(new NullRewards.Answered(tools.isEmpty() ? "" : lastTools.get(i), replies.get(i)));
        }
        if (replies.isEmpty()) {
            hasEnded = true;
            isCutOff = !lastTurn.hasStopToken();
            return;
        }
        pending = conversation.addReplies(
                Stream.concat(replies.stream().map(Reply::text), Stream.generate(() -> NOT_SENT))
                        .limit(lastActions)
                        .toList());
        boolean isDone = replies.get(replies.size() - 1).done();
        isCutOff = !isDone
                && (turns.size() >= settings.feedback().environment().turns()
                        || completion.size() + pending.length >= settings.newTokens()
                        || replies.stream().anyMatch(reply -> isTooLong(reply.text())));
        hasEnded = isDone || isCutOff;
    }

    EpisodeEntry.Opening opening() {
        return opening;
    }

    List<Turn> turns() {
        return List.copyOf(turns);
    }

    List<NullRewards.Answered> answered() {
        return List.copyOf(answered);
    }

    /** Whether an action has cost the episode. */
    boolean isLost() {
        return !answered.isEmpty() && answered.getLast().reply().fatal();
    }

    int[] prompt() {
        return conversation.prompt();
    }

    /** Whether a message so far contains a text. */
    boolean shows(String text) {
        return conversation.messages().findValuesAsText("content").stream()
                        .anyMatch(shown -> shown.contains(text.strip()))
                || opening.observation().contains(TextNode.valueOf(text).toString());
    }

    EpisodePlayer.Task task() {
        return task;
    }

    String row() {
        return task.row();
    }

    Answer lastTurn() {
        return lastTurn;
    }

    /** @param text that of the last turn */
    EpisodeJudge.Finished finished(String text) {
        ArrayNode messages = conversation.messages();
        return new EpisodeJudge.Finished(
                task.row(), messages.path(promptMessages - 1).path("content").asText(), text, isCutOff, messages);
    }

    /**
     * @param text that of the last turn
     * @param program the reward program's score, or null without one
     * @param maxReward the highest reward that the episode may get
     */
    Episode result(String text, ScoreEntry.@Nullable Score program, double maxReward) {
        List<Reply> replies =
                turns.stream().flatMap(turn -> turn.replies().stream()).toList();
        double total = 0;
        boolean isRewarded = program != null;
        for (Reply reply : replies) {
            Double reward = reply.reward();
            if (reward != null) {
                total = settings.feedback().environment().reward() == EnvironmentSpec.Total.SUM
                        ? total + reward
                        : reward;
                isRewarded = true;
            }
        }
        total = Math.min(maxReward, total + (program == null ? 0 : program.reward()));
        if (!Double.isFinite(total)) {
            throw new RewardFailed(
                    "the rewards of an episode add up to " + total + ": make the environment's rewards smaller");
        }
        Verdict failed = isCutOff ? Verdict.CUT_OFF : Verdict.WRONG;
        return new Episode(
                conversation.prompt(),
                completion.stream().mapToInt(Integer::intValue).toArray(),
                isCutOff,
                new ScoredAnswer(
                        text,
                        total,
                        total > 0 && !isLost() ? Verdict.RIGHT : failed,
                        program == null ? List.of() : program.parts()),
                new Episode.Dialogue(
                        conversation.messages(),
                        promptMessages,
                        tools,
                        turns.size(),
                        tools.isEmpty() ? 0 : replies.size(),
                        (int) replies.stream().filter(Reply::error).count(),
                        isRewarded));
    }
}
