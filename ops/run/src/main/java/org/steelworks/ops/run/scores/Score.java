package org.steelworks.ops.run.scores;

import java.time.Instant;

/**
 * A line of {@code scores.jsonl}: one checkpoint's score on one task.
 *
 * @param step the checkpoint's step
 * @param chapter the 1-based chapter of that step
 * @param task the task's name in the results
 * @param metric such as {@code acc}
 * @param questions the number of questions
 * @param asked the evaluation settings from {@link EvalRequest}; scores with different settings are not comparable
 */
public record Score(
        long step, long chapter, String task, String metric, double value, long questions, String asked, Instant time) {
    /** Whether the scores are equal apart from their time. */
    boolean equalsIgnoringTime(Score other) {
        return equals(new Score(
                other.step, other.chapter, other.task, other.metric, other.value, other.questions, other.asked, time));
    }
}
