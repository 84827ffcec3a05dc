package org.steelworks.core.reward;

import com.fasterxml.jackson.databind.node.ArrayNode;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.core.reward.RewardFunction.ScoredAnswer;

/**
 * A scored completion of a prompt. Without an environment, it has one turn.
 *
 * @param completion the tokens after the prompt, as {@link MarkedToken}s. The model's own are targets, and replies are
 *     context. It ends with a target
 * @param isCutOff whether a limit of tokens or turns ended it
 * @param score its text is that of the last turn
 * @param dialogue null without an environment
 */
@SuppressWarnings("ArrayRecordComponent")
public record Episode(int[] prompt, int[] completion, boolean isCutOff, ScoredAnswer score, Dialogue dialogue) {
    /**
     * What happened between the model and an environment.
     *
     * @param messages the whole conversation, in the format of OpenAI's API
     * @param promptMessages the number of messages before the model's first turn
     * @param tools the tools in the format of OpenAI's API; empty in a plain text game
     * @param isRewarded whether the environment or a program gave any reward
     */
    public record Dialogue(
            ArrayNode messages,
            int promptMessages,
            ArrayNode tools,
            int turns,
            int toolCalls,
            int toolErrors,
            boolean isRewarded) {}

    /** Returns the episode of a single answer. */
    public static Episode of(int[] prompt, Answer answer, ScoredAnswer score) {
        return new Episode(
                prompt,
                Arrays.stream(answer.ids()).map(MarkedToken::target).toArray(),
                !answer.hasStopToken(),
                score,
                null);
    }

    /** Returns the episodes of single answers to one prompt. */
    public static List<Episode> ofAll(int[] prompt, List<Answer> answers, List<ScoredAnswer> scores) {
        return IntStream.range(0, answers.size())
                .mapToObj(i -> of(prompt, answers.get(i), scores.get(i)))
                .toList();
    }

    /** The number of tokens that the model has sampled. */
    public int sampledTokens() {
        return (int) Arrays.stream(completion).filter(MarkedToken::isTarget).count();
    }
}
