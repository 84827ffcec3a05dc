package org.steelworks.eval.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ComparisonTest {
    private static final String ZERO_SHOT = "{\"style\":\"original\",\"split\":\"test\",\"num_fewshot\":0}";
    private static final String FIVE_SHOT = "{\"style\":\"original\",\"split\":\"test\",\"num_fewshot\":5}";
    /** The task settings of older results files, which have no style. */
    private static final String LEGACY_SETTINGS = "{\"num_fewshot\":0}";

    @TempDir
    private Path folder;

    private SavedEvaluation first;
    private SavedEvaluation second;

    @BeforeEach
    void prepare() throws IOException {
        first = new SavedEvaluation(folder.resolve("one"), "device=cpu,limit=6,pretrained=one,prompt_mappers=a,b");
        second = new SavedEvaluation(folder.resolve("other"), "device=cpu,limit=4,pretrained=other,prompt_mappers=a,b");
    }

    private Comparison compare() throws IOException {
        return Comparison.of(first.save(), second.save());
    }

    @Test
    void shouldPairQuestionsByHashAndNotByPosition() throws IOException {
        first.task("exam_arts", ZERO_SHOT, "ABcdEf");
        second.task("exam_arts", ZERO_SHOT, "xDaB");

        Comparison comparison = compare();
        ComparedTask arts = comparison.tasks().get(0);

        // Only the first model gets a right, both get b right, and only the second gets d right. Only the second
        // evaluation has question x.
        assertThat(arts.tally()).isEqualTo(new Tally(1, 1, 1, 0));
        assertThat(arts.first()).isEqualTo(0.5);
        assertThat(arts.second()).isEqualTo(0.5);
        assertThat(arts.isComparable()).isTrue();
        assertThat(comparison.remarks())
                .map(Object::toString)
                .containsExactly("the scores are those of 6 and 4 questions, the counts those of the 3 that both were"
                        + " asked");
    }

    @Test
    void shouldPairRepeatedQuestionsByOccurrence() throws IOException {
        first.task("exam", ZERO_SHOT, "Aaa");
        second.task("exam", ZERO_SHOT, "AAa");

        assertThat(compare().tasks().get(0).tally()).isEqualTo(new Tally(1, 0, 1, 1));
    }

    @Test
    void shouldSumGroupsOverSharedTasks() throws IOException {
        first.task("exam_arts", ZERO_SHOT, "AB")
                .task("exam_law", ZERO_SHOT, "Cd")
                .task("exam_old", ZERO_SHOT, "E");
        first.group("exam", 0.8, "exam_humanities", "exam_old").group("exam_humanities", 0.7, "exam_arts", "exam_law");
        second.task("exam_arts", ZERO_SHOT, "aB")
                .task("exam_law", ZERO_SHOT, "cD")
                .task("exam_new", ZERO_SHOT, "E");
        second.group("exam", 0.4, "exam_arts", "exam_law", "exam_new");

        Comparison comparison = compare();

        assertThat(comparison.tasks()).extracting(ComparedTask::name).containsExactly("exam", "exam_arts", "exam_law");
        ComparedTask benchmark = comparison.tasks().get(0);
        assertThat(benchmark.group()).isTrue();
        assertThat(benchmark.first()).isEqualTo(0.8);
        assertThat(benchmark.second()).isEqualTo(0.4);
        assertThat(benchmark.tally()).isEqualTo(new Tally(1, 2, 1, 0));
        assertThat(benchmark.differences())
                .extracting(Difference::text)
                .containsExactly("subjects exam_old / exam_new");
        assertThat(comparison.remarks())
                .map(Object::toString)
                .containsExactly(
                        "left out, because only the first evaluation has them: exam_old",
                        "left out, because only the second evaluation has them: exam_new");
        assertThat(comparison.pairs("exam", OutcomeFilter.ALL)).hasSize(4);
        assertThat(comparison.pairs("exam_law", OutcomeFilter.ALL)).hasSize(2);
    }

    @Test
    void shouldReportDifferentSettings() throws IOException {
        first.task("exam", ZERO_SHOT, "AB").task("old", LEGACY_SETTINGS, "AB");
        second.task("exam", FIVE_SHOT, "AB").task("old", ZERO_SHOT, "AB");

        Comparison comparison = compare();

        assertThat(comparison.differences()).extracting(Difference::text).containsExactly("limit 6 / 4");
        ComparedTask benchmark = comparison.tasks().get(0);
        assertThat(benchmark.isComparable()).isFalse();
        assertThat(benchmark.differentPrompts()).isEqualTo(2);
        assertThat(benchmark.differences()).extracting(Difference::text).containsExactly("num_fewshot 0 / 5");
        assertThat(comparison.tasks().get(1).differences())
                .extracting(Difference::text)
                .containsExactly("style – / original", "split – / test");
    }

    @Test
    void shouldListDisagreementsFirstAndFilterByOutcome() throws IOException {
        first.task("exam", ZERO_SHOT, "ABcd");
        second.task("exam", ZERO_SHOT, "AbCd");
        Comparison comparison = compare();

        assertThat(outcomes(comparison, OutcomeFilter.ALL))
                .containsExactly(Outcome.FIRST, Outcome.SECOND, Outcome.BOTH, Outcome.NEITHER);
        assertThat(outcomes(comparison, OutcomeFilter.DIFFER)).containsExactly(Outcome.FIRST, Outcome.SECOND);
        assertThat(outcomes(comparison, OutcomeFilter.FIRST)).containsExactly(Outcome.FIRST);
        assertThat(outcomes(comparison, OutcomeFilter.SECOND)).containsExactly(Outcome.SECOND);
        assertThat(outcomes(comparison, OutcomeFilter.NEITHER)).containsExactly(Outcome.NEITHER);
        assertThat(comparison.read(comparison.pairs("", OutcomeFilter.SECOND)))
                .containsExactly(new Question(
                        "exam",
                        Outcome.SECOND,
                        "问题 c",
                        List.of("是", "否", "<b>", ""),
                        "A",
                        new Question.Answer("B", "only letter", false, "我选 B。"),
                        new Question.Answer("A", "only letter", false, "我选 A。")));
    }

    private static List<Outcome> outcomes(Comparison comparison, OutcomeFilter filter) {
        return comparison.pairs("", filter).stream().map(Pair::outcome).toList();
    }

    @Test
    void shouldSkipALastLineTruncatedAtAnyByte() throws IOException {
        first.task("exam", ZERO_SHOT, "AB");
        second.task("exam", ZERO_SHOT, "AB");
        Path samples = second.samplesFile("exam");
        byte[] content = Files.readAllBytes(samples);
        int lineEnd = content.length / 2;

        // from the second line's first byte to the one before its closing brace
        for (int length = lineEnd + 1; length < content.length - 1; length++) {
            Files.write(samples, Arrays.copyOf(content, length));
            ComparedTask benchmark = compare().tasks().get(0);
            assertThat(benchmark.tally()).as("%d bytes", length).isEqualTo(new Tally(1, 0, 0, 0));
            assertThat(benchmark.remarks().get(0).english()).endsWith("ends within a line, which is left out");
        }
    }

    @Test
    void shouldCompareOnlyScoresIfSamplesAreMissing() throws IOException {
        first.task("exam", ZERO_SHOT, "AB");
        second.task("exam", ZERO_SHOT, "Ab");
        Files.delete(first.samplesFile("exam"));

        ComparedTask benchmark = compare().tasks().get(0);

        assertThat(benchmark.tally().questions()).isZero();
        assertThat(benchmark.second()).isEqualTo(0.5);
        assertThat(benchmark.remarks())
                .map(Object::toString)
                .containsExactly(
                        "samples_exam_" + SavedEvaluation.TIME + ".jsonl is missing, so only the scores are compared");
    }

    @Test
    void shouldReportFileAndLineOfInvalidSamples() throws IOException {
        first.task("exam", ZERO_SHOT, "ABC");
        second.task("exam", ZERO_SHOT, "ABC");
        List<String> lines = Files.readAllLines(second.samplesFile("exam"));

        Files.write(
                second.samplesFile("exam"), List.of(lines.get(0), lines.get(1).replace(":", ""), lines.get(2)));
        assertThatThrownBy(this::compare)
                .hasMessageContaining(".jsonl, line 2, column ")
                .hasMessageContaining(": is damaged");
        Files.write(second.samplesFile("exam"), List.of(lines.get(0), "{\"a\":" + "[".repeat(2000)));
        assertThatThrownBy(this::compare).hasMessageContaining(".jsonl: is damaged (Document nesting depth");
        Files.write(second.samplesFile("exam"), List.of(lines.get(0), "{\"acc\":1}"));
        assertThatThrownBy(this::compare).hasMessageContaining(".jsonl, line 2: has no doc_hash");
        Files.write(second.samplesFile("exam"), List.of(lines.get(0), "[1]"));
        assertThatThrownBy(this::compare).hasMessageContaining(".jsonl, line 2: is not a JSON object");
    }

    @Test
    void shouldRefuseEvaluationsWithoutACommonTask() throws IOException {
        first.task("cmmlu_arts", ZERO_SHOT, "A");
        second.task("cmmlu_chat_arts", ZERO_SHOT, "A");

        assertThatThrownBy(this::compare)
                .hasMessageContaining("no task in common")
                .hasMessageContaining("has cmmlu_arts")
                .hasMessageContaining("has cmmlu_chat_arts");
    }
}
