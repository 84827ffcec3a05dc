package org.steelworks.eval.task.reward;

import java.util.Optional;
import org.steelworks.eval.task.answer.ExtractedAnswer;

/** Extracts an answer from a text and compares it with the answer key. Implementations are pure. */
public interface RewardRule {
    /** Returns why a key is invalid for this rule and what is expected, or empty if it is valid. */
    Optional<String> validate(AnswerKey key);

    /** Returns the shortest spelling of a valid key, such as 7 for 7.0 and 007, or empty if the key already has it. */
    default Optional<String> canonical(AnswerKey key) {
        return Optional.empty();
    }

    /** Extracts the answer from a text, or returns empty if there is none. */
    Optional<ExtractedAnswer> extract(String text, AnswerKey key);

    /** Whether the extracted answer matches a valid key. */
    boolean isRight(ExtractedAnswer extracted, AnswerKey key);

    /** Returns the rule for a recipe's {@code grpo.reward.name}. */
    static RewardRule named(String name) {
        return switch (name) {
            case "gsm8k" -> new Gsm8kReward();
            case "choice_zh" -> new MultipleChoiceReward(MultipleChoiceReward.Language.CHINESE);
            case "choice_en" -> new MultipleChoiceReward(MultipleChoiceReward.Language.ENGLISH);
            default ->
                throw new IllegalArgumentException(
                        "reward '" + name + "' is not one of gsm8k, choice_zh and choice_en");
        };
    }
}
