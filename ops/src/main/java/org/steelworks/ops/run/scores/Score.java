package org.steelworks.ops.run.scores;

import java.time.Instant;

/**
 * A line of {@code scores.jsonl}: what a checkpoint of the run scored.
 *
 * @param step of the checkpoint
 * @param chapter of the run that this step belongs to, from 1
 * @param task its name in the results
 * @param metric such as {@code acc}
 * @param questions that were asked
 * @param asked how, as {@link EvalRequest} says it: scores that were asked otherwise cannot be compared
 */
public record Score(
        long step, long chapter, String task, String metric, double value, long questions, String asked, Instant time) {
    /** Whether the other says the same of the same checkpoint. */
    boolean repeats(Score other) {
        return equals(new Score(
                other.step, other.chapter, other.task, other.metric, other.value, other.questions, other.asked, time));
    }
}
