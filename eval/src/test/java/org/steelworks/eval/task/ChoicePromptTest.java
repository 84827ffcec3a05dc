package org.steelworks.eval.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.eval.task.answer.ChoiceItem;

class ChoicePromptTest {
    private static final ChoiceItem QUESTION = new ChoiceItem("q", "天上有什么？", List.of("云", "鱼", "树", "石"), 0);
    private static final ChoiceItem SHORT = new ChoiceItem("s", "短", List.of("1", "2", "3", "4"), 1);
    private static final ChoiceItem LONG = new ChoiceItem("l", "一个长得多的例子", List.of("1", "2", "3", "4"), 2);
    private static final String HEADER = "以下是关于艺术学的单项选择题，请直接给出正确答案的选项。\n\n";
    private static final String QUESTION_TEXT = "题目：天上有什么？\nA. 云\nB. 鱼\nC. 树\nD. 石\n答案是：";
    private static final String SHORT_TEXT = "题目：短\nA. 1\nB. 2\nC. 3\nD. 4\n答案是：B\n\n";
    private static final String LONG_TEXT = "题目：一个长得多的例子\nA. 1\nB. 2\nC. 3\nD. 4\n答案是：C\n\n";

    @Test
    void shouldUseHeaderAndQuestionForZeroShot() {
        assertThat(prompt(1000)).isEqualTo(HEADER + QUESTION_TEXT);
    }

    @Test
    void shouldListExamplesInOrderWithTheirLetters() {
        assertThat(prompt(1000, LONG, SHORT)).isEqualTo(HEADER + LONG_TEXT + SHORT_TEXT + QUESTION_TEXT);
    }

    @Test
    void shouldDropTheLongestExampleFirst() {
        int fullLength = (HEADER + LONG_TEXT + SHORT_TEXT + QUESTION_TEXT).length();
        assertThat(prompt(fullLength + 1, LONG, SHORT)).contains(LONG_TEXT);
        assertThat(prompt(fullLength, LONG, SHORT)).isEqualTo(HEADER + SHORT_TEXT + QUESTION_TEXT);
        assertThat(fitted(fullLength + 1, LONG, SHORT).droppedExamples()).isZero();
        assertThat(fitted(fullLength, LONG, SHORT).droppedExamples()).isEqualTo(1);
    }

    @Test
    void shouldDropEquallyLongExamplesTogether() {
        int twoShotLength = (HEADER + SHORT_TEXT + SHORT_TEXT + QUESTION_TEXT).length();
        assertThat(prompt(twoShotLength, SHORT, SHORT)).isEqualTo(HEADER + QUESTION_TEXT);
    }

    @Test
    void shouldDropTheHeaderIfTheQuestionDoesNotFit() {
        assertThat(prompt((HEADER + QUESTION_TEXT).length())).isEqualTo(HEADER + QUESTION_TEXT);
        assertThat(fitted((HEADER + QUESTION_TEXT).length() - 1, SHORT))
                .isEqualTo(new ChoicePrompt.Fitted(QUESTION_TEXT, 1, true));
    }

    @Test
    void shouldRequireFourOptions() {
        assertThatThrownBy(() -> new ChoiceItem("exam.csv, line 3", "?", List.of("1", "2"), 0))
                .hasMessageContaining("exam.csv, line 3")
                .hasMessageContaining("2 options");
    }

    @Test
    void shouldCountTheTokensOfSharedPartsOnce() {
        List<String> tokenizedTexts = new ArrayList<>();
        ChoicePrompt prompt = new ChoicePrompt(LetterTask.CMMLU, "艺术学", List.of(SHORT), 1000, text -> {
            tokenizedTexts.add(text);
            return text.length();
        });
        prompt.of(QUESTION);
        prompt.of(LONG);

        assertThat(tokenizedTexts).hasSize(4).startsWith(HEADER, SHORT_TEXT, QUESTION_TEXT);
    }

    private static String prompt(int maxTokens, ChoiceItem... examples) {
        return fitted(maxTokens, examples).text();
    }

    private static ChoicePrompt.Fitted fitted(int maxTokens, ChoiceItem... examples) {
        return new ChoicePrompt(LetterTask.CMMLU, "艺术学", List.of(examples), maxTokens, String::length).of(QUESTION);
    }
}
