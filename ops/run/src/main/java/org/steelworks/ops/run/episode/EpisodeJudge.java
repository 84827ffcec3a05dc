package org.steelworks.ops.run.episode;

import com.fasterxml.jackson.databind.node.ArrayNode;
import java.util.List;
import org.steelworks.core.reward.RewardFunction.ScoredAnswer;

/** Scores finished episodes with a reward program. */
@FunctionalInterface
public interface EpisodeJudge {
    /**
     * @param row the dataset row as JSON
     * @param prompt the text of the last message before the model's first turn
     * @param completion the text of the model's last turn
     * @param messages the whole conversation
     */
    record Finished(String row, String prompt, String completion, boolean isCutOff, ArrayNode messages) {}

    /** Returns a score for each episode, in order. */
    List<ScoredAnswer> score(List<Finished> episodes, Runnable onProgress);
}
