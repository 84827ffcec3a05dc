package org.steelworks.ops.jobs.finetune;

import java.util.Optional;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.data.finetune.example.AnswerKeyRule;
import org.steelworks.eval.task.reward.RewardRule;

/**
 * Whether a run's reward can read the answers that its prompts come with: a rule that cannot would reward nothing, for as long as the
 * run takes.
 */
final class RewardKeys {
    private RewardKeys() {}

    /** The rule for a run's reward; a program of the user's knows itself what it reads. */
    static AnswerKeyRule of(ObjectiveSpec objective) {
        if (objective.grpo() == null || !objective.grpo().command().isEmpty()) {
            return AnswerKeyRule.NONE;
        }
        String name = objective.grpo().reward();
        RewardRule rule = RewardRule.named(name);
        return row -> RewardRow.of(row.toString())
                .key()
                .map(rule::fault)
                .orElseGet(() -> Optional.of("it has no field 'answer', which answers are compared with"))
                .map(fault -> "the reward " + name + " cannot read the answer of this prompt: " + fault
                        + ". Fix the row, or choose another grpo.reward")
                .orElse("");
    }
}
