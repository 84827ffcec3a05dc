package org.steelworks.ops.run.finetune;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.data.finetune.example.AnswerKeyRule;
import org.steelworks.eval.task.reward.RewardRule;

/**
 * Checks that a run's reward rule can parse each prompt's reference answer. Otherwise that prompt would never earn a
 * reward.
 */
record ReferenceAnswerCheck(String name, RewardRule rule) implements AnswerKeyRule {
    /** Returns the check for a run's reward. Rows for a user's reward program are not checked. */
    static AnswerKeyRule of(ObjectiveSpec objective) {
        return objective.method() instanceof ObjectiveSpec.Grpo grpo ? of(grpo) : AnswerKeyRule.NONE;
    }

    /** @param grpo null for other kinds of run */
    static AnswerKeyRule of(ObjectiveSpec.Grpo grpo) {
        return grpo == null || !grpo.command().isEmpty()
                ? AnswerKeyRule.NONE
                : new ReferenceAnswerCheck(grpo.reward(), RewardRule.named(grpo.reward()));
    }

    @Override
    public String validationError(JsonNode row) {
        Optional<String> error = row.path("answer").isContainerNode()
                ? Optional.of("it is a list or an object, and not one value")
                : new RewardRow((ObjectNode) row)
                        .referenceAnswer()
                        .map(rule::validate)
                        .orElseGet(() -> Optional.of("it has no field 'answer', which answers are compared with"));
        return error.map(reason -> "the reward " + name + " cannot read the answer of this prompt: " + reason
                        + ". Fix the row, or choose another reward")
                .orElse("");
    }

    @Override
    public List<String> inputFields(JsonNode row) {
        return name.startsWith("choice") ? new RewardRow((ObjectNode) row).optionFields() : List.of();
    }

    @Override
    public ObjectNode toStoredForm(ObjectNode row) {
        return new RewardRow(row)
                .referenceAnswer()
                .flatMap(rule::canonical)
                .map(answer -> row.deepCopy().put(RewardRow.CANONICAL, answer))
                .orElse(row);
    }
}
