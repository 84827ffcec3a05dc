package org.steelworks.eval.task.reward;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.eval.task.answer.ExtractedAnswer;

/**
 * Tests the rule-based GRPO rewards. The expected letters follow Steel-LLM's extraction functions, and the expected
 * numbers follow its strict GSM8K matching.
 */
class RewardRuleTest {
    private static final List<String> OSI_LAYERS = List.of("网络层", "会话层", "传输层", "物理层");
    private static final List<String> ANIMALS = List.of("cat", "dog.", "big dog", "fish");

    private static String extracted(String rule, String text, List<String> options) {
        return RewardRule.named(rule)
                .extract(text, new AnswerKey("A", options))
                .map(ExtractedAnswer::answer)
                .orElse("none");
    }

    private static boolean isCorrect(String rule, String text, String groundTruth) {
        RewardRule rewardRule = RewardRule.named(rule);
        AnswerKey answer = new AnswerKey(groundTruth, List.of());
        return rewardRule
                .extract(text, answer)
                .filter(extracted -> rewardRule.isRight(extracted, answer))
                .isPresent();
    }

    @Test
    void shouldProvideEveryRuleThatRecipesAccept() {
        assertThat(ObjectiveSpec.Grpo.REWARDS)
                .allSatisfy(name -> assertThat(RewardRule.named(name)).isNotNull());
        assertThatThrownBy(() -> RewardRule.named("math")).hasMessageContaining("gsm8k, choice_zh and choice_en");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "so it is #### 72 | 72 | true",
                "#### 1,234 | 1234 | true",
                "#### 5 no, #### 6 | 6 | false",
                "#### 5 no, #### 6 | 5 | true",
                "#### -3 | -3 | true",
                "#### 72. | 72 | false",
                "#### 72.0 | 72 | false",
                "####72 | 72 | false",
                "####  72 | 72 | false",
                "the answer is 72 | 72 | false",
                "#### $72 | 72 | false",
                "#### 72 | 3 * 24 = 72 #### 72 | true",
                "#### 1234 | $1,234 | true"
            })
    void shouldTakeTheFirstNumberAfterTheMarker(String text, String groundTruth, boolean correct) {
        assertThat(isCorrect("gsm8k", text, groundTruth)).isEqualTo(correct);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "我认为选C | C",
                "A选项不正确，D选项正确 | D",
                "正确答案不是A，而是B | A",
                "答案：C选项 | C",
                "CPU是AB型 | none",
                "A和B都可以 | A",
                "（B） | B",
                "属于传输层 | C",
                "答案为 | none"
            })
    void shouldFindTheLetterOfAChineseAnswer(String text, String letter) {
        assertThat(extracted("choice_zh", text, letter.equals("none") ? List.of() : OSI_LAYERS))
                .isEqualTo(letter);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "The correct answer is not A. B is correct. | B",
                "Big DOG | C",
                "It cannot be A; D is right | D",
                "answer: (C) | C",
                "dog | B",
                "zzz | none"
            })
    void shouldFindTheLetterOfAnEnglishAnswer(String text, String letter) {
        assertThat(extracted("choice_en", text, ANIMALS)).isEqualTo(letter);
    }

    @Test
    void shouldPickTheFirstOptionIfTheTextRepeatsThePrompt() {
        assertThat(extracted("choice_zh", "哪一层？ A. 网络层 B. 会话层 C. 传输层 D. 物理层 我不知道", OSI_LAYERS))
                .isEqualTo("A");
    }

    @ParameterizedTest
    @ValueSource(strings = {"seventy", "", "7 or 8", "#### none", "1,5", "#### 3/4", "#### 9:30", "NaN"})
    void shouldRejectNonNumericGroundTruth(String groundTruth) {
        assertThat(RewardRule.named("gsm8k").validate(new AnswerKey(groundTruth, List.of())))
                .hasValueSatisfying(reason -> assertThat(reason).contains("not a number"));
    }

    @Test
    void shouldRejectAnInvalidAnswerLetterOrOptionCount() {
        Stream.of("choice_zh", "choice_en").map(RewardRule::named).forEach(rule -> {
            assertThat(rule.validate(new AnswerKey("E", List.of()))).isPresent();
            assertThat(rule.validate(new AnswerKey("cat", ANIMALS))).isPresent();
            assertThat(rule.validate(new AnswerKey("A", List.of("yes", "no")))).isPresent();
            assertThat(rule.validate(new AnswerKey("B", ANIMALS))).isEmpty();
            assertThat(rule.validate(new AnswerKey("B ", List.of()))).isEmpty();
        });
    }
}
