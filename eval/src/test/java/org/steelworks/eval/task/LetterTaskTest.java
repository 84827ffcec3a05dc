package org.steelworks.eval.task;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.eval.task.answer.ChoiceItem;
import org.steelworks.text.PythonText;

/** Compares the prompts for synthetic questions with those of lm-eval 0.4.13 and Steel-LLM's evaluation. */
class LetterTaskTest {
    private static final ChoiceItem EXAMPLE = new ChoiceItem("e", "冬天冷吗", List.of("冷", "热", "红", "甜"), 0);
    /** The question ends with an ideographic space, which lm-eval strips. */
    private static final ChoiceItem QUESTION = new ChoiceItem("q", "天上有什么？\u3000", List.of("云", "鱼", "树", "石"), 0);

    private static final String EXAMPLE_TEXT = "冬天冷吗\nA. 冷\nB. 热\nC. 红\nD. 甜\n";
    private static final String QUESTION_TEXT = "天上有什么？\nA. 云\nB. 鱼\nC. 树\nD. 石\n";

    @ParameterizedTest
    @CsvSource({
        "CMMLU, arts, 以下是关于艺术学的单项选择题，请直接给出正确答案的选项。, 答案：",
        "CEVAL, law, 以下是中国关于法学的单项选择题，请选出其中的正确答案。, 答案：",
        "MMLU, high_school_physics,"
                + " The following are multiple choice questions (with answers) about high school physics., Answer:"
    })
    void shouldMatchLmEvalPrompts(ChoiceBenchmark benchmark, String subject, String header, String answerPrefix) {
        LetterTask task = LetterTask.of(benchmark, Style.LM_EVAL).orElseThrow();
        assertThat(prompt(task, benchmark.nameOf(subject)))
                .isEqualTo(header + "\n\n" + EXAMPLE_TEXT + answerPrefix + " A\n\n" + QUESTION_TEXT + answerPrefix);
        assertThat(task.answer("B")).isEqualTo(" B");
    }

    @Test
    void shouldMatchSteelLlmBaseModelPrompt() {
        String instruction = "以下是一道单项选择题，请直接给出答案。";
        assertThat(prompt(LetterTask.CEVAL, "法学"))
                .isEqualTo(instruction + EXAMPLE_TEXT + "答案：A\n\n" + instruction + QUESTION_TEXT.replace("？", "？\u3000")
                        + "答案：");
        assertThat(LetterTask.CEVAL.answer("B")).isEqualTo("B");
    }

    @Test
    void shouldStripWhitespaceLikePython() {
        // the characters for which Python's str.isspace() is true, and some for which it is not
        String spaces =
                "\t\n\u000B\f\r\u001C\u001D\u001E\u001F \u0085\u00A0\u1680\u2000\u2007\u200A\u2028\u2029\u202F\u205F\u3000";
        assertThat(PythonText.strip(spaces + "a b" + spaces)).isEqualTo("a b");
        assertThat(PythonText.strip("\u200Ba\uFEFF")).isEqualTo("\u200Ba\uFEFF");
        assertThat(PythonText.strip(spaces)).isEmpty();
        assertThat(PythonText.stripTrailing(" a b" + spaces)).isEqualTo(" a b");
    }

    @Test
    void shouldListEachBenchmarksSubjects() {
        assertThat(ChoiceBenchmark.CMMLU.subjects()).hasSize(67);
        assertThat(ChoiceBenchmark.CEVAL.subjects()).hasSize(52);
        assertThat(ChoiceBenchmark.MMLU.subjects()).hasSize(57);
        assertThat(subjectCountsByCategory(ChoiceBenchmark.CMMLU)).containsExactly(17L, 13L, 22L, 15L, 15L);
        assertThat(subjectCountsByCategory(ChoiceBenchmark.CEVAL)).containsExactly(20L, 10L, 11L, 11L, 8L);
        assertThat(subjectCountsByCategory(ChoiceBenchmark.MMLU)).containsExactly(19L, 13L, 12L, 13L);
        assertThat(ChoiceBenchmark.CMMLU.nameOf("home_alchemy")).isEqualTo("home alchemy");
    }

    private static List<Long> subjectCountsByCategory(ChoiceBenchmark benchmark) {
        return benchmark.categories().stream()
                .map(category -> benchmark.subjects().stream()
                        .filter(subject -> benchmark.categoriesOf(subject).contains(category))
                        .count())
                .toList();
    }

    private static String prompt(LetterTask task, String subject) {
        return new ChoicePrompt(task, subject, List.of(EXAMPLE), 1000, String::length)
                .of(QUESTION)
                .text();
    }
}
