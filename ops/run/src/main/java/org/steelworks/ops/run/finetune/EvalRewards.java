package org.steelworks.ops.run.finetune;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.steelworks.core.reward.ScoringProgram;
import org.steelworks.core.spec.EvaluationSpec;
import org.steelworks.core.spec.FeedbackSpec;
import org.steelworks.eval.task.reward.AnswerKey;
import org.steelworks.eval.task.reward.ExactMatch;
import org.steelworks.eval.task.reward.ExampleReward;
import org.steelworks.eval.task.reward.RewardRule;

/** Provides GRPO's reward functions as metrics for evaluating the user's own examples. */
public final class EvalRewards {
    private EvalRewards() {}

    /** @throws IllegalArgumentException if the name is not one of {@link EvaluationSpec#REWARDS} */
    public static ExampleReward named(String name) {
        if (!EvaluationSpec.REWARDS.contains(name)) {
            throw new IllegalArgumentException(
                    "there is no reward '" + name + "'; use one of " + String.join(", ", EvaluationSpec.REWARDS));
        }
        return name.equals(EvaluationSpec.EXACT) ? new ExactMatch() : new BuiltIn(name, RewardRule.named(name));
    }

    /**
     * Wraps a reward program. Its process starts on first use and runs until the returned object is closed.
     *
     * @param digest identifies the content of the program
     * @param warnings receives what the user must know about a model's scores
     */
    public static ExampleReward program(List<String> command, String digest, Consumer<String> warnings) {
        return program(command, List.of(), digest, warnings);
    }

    /** Wraps a reward program that prints named rewards, or one number if there are no weights. */
    public static ExampleReward program(
            List<String> command, List<FeedbackSpec.Weight> weights, String digest, Consumer<String> warnings) {
        return new Program(
                String.join(" ", command),
                digest
                        + weights.stream()
                                .map(weight -> " " + weight.name() + "=" + weight.factor())
                                .collect(Collectors.joining()),
                new RewardProgram(command, weights, ScoringProgram.DEFAULT_TIMEOUT, false),
                warnings);
    }

    private record BuiltIn(String name, RewardRule rule) implements ExampleReward {
        @Override
        public String validationError(ObjectNode row) {
            return new ReferenceAnswerCheck(name, rule).validationError(row);
        }

        @Override
        public double score(ObjectNode row, Response response) {
            AnswerKey key = RewardRow.current(row).referenceAnswer().orElseThrow();
            AnswerKey canonical = new AnswerKey(rule.canonical(key).orElse(key.answer()), key.options());
            return rule.extract(response.answer(), key)
                            .filter(found -> rule.isRight(found, key) || rule.isRight(found, canonical))
                            .isPresent()
                    ? 1
                    : 0;
        }
    }

    private record Program(String name, String identity, RewardProgram program, Consumer<String> warnings)
            implements ExampleReward {
        @Override
        public String validationError(ObjectNode row) {
            return "";
        }

        @Override
        public boolean isProgram() {
            return true;
        }

        @Override
        public double score(ObjectNode row, Response response) {
            RewardRow fields = RewardRow.current(row);
            return program.reward(
                            fields.line(fields.prompt().orElse(""), response.text(), response.isCutOff()), () -> {})
                    .total();
        }

        @Override
        public void finish() {
            program.finish(() -> {});
            if (!program.warning().isEmpty()) {
                warnings.accept(program.warning().english());
            }
        }

        @Override
        public void close() {
            program.close();
        }
    }
}
