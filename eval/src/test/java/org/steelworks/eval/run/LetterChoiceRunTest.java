package org.steelworks.eval.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.eval.fixture.TinyBenchmark;
import org.steelworks.eval.fixture.TinyModel;
import org.steelworks.eval.score.ScoreReport;
import org.steelworks.eval.score.TaskScore;
import org.steelworks.eval.task.ChoiceBenchmark;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.eval.task.Style;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Tests multiple-choice evaluation by the likelihood of the answer letter, in the Steel-LLM and lm-eval prompt styles.
 * Uses a byte-level model with random weights.
 */
class LetterChoiceRunTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final PromptOptions LM_EVAL = new PromptOptions(false, false, false, true, Style.LM_EVAL, "");
    private static final String HEADER = "id,question,A,B,C,D,answer\n";

    @TempDir
    private Path folder;

    private Path model;
    private Path data;

    @BeforeEach
    void prepare() throws IOException {
        model = TinyModel.write(folder.resolve("model"));
        data = folder.resolve("data");
    }

    private void write(String name, String text) throws IOException {
        Path file = data.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
    }

    private ScoreReport run(EvalTask task, PromptOptions options, int fewShotCount) throws IOException {
        return EvalRun.run(
                EvalSpec.of(model, List.of(task), data, folder.resolve("out"))
                        .withPromptOptions(options)
                        .withFewShot(fewShotCount),
                EvalListener.NONE);
    }

    private static JsonNode line(Path file, int number) throws IOException {
        return JSON.readTree(Files.readAllLines(file).get(number));
    }

    @Test
    void shouldRecordLmEvalPromptsAndSettings() throws IOException {
        TinyBenchmark.write(data);

        ScoreReport report = run(EvalTask.CMMLU, LM_EVAL, 1);

        assertThat(report.primaryScoreByTask()).containsOnlyKeys("cmmlu");
        JsonNode sample = line(report.samples().get(0), 3);
        JsonNode request = sample.path("arguments").path("gen_args_2");
        assertThat(request.path("arg_0").asText())
                .isEqualTo("以下是关于艺术学的单项选择题，请直接给出正确答案的选项。\n\n日\nA. 1\nB. 2\nC. 3\nD. 4\n答案： A\n\n"
                        + "水\nA. 1\nB. 2\nC. 3\nD. 4\n答案：");
        assertThat(request.path("arg_1").asText()).isEqualTo(" C");
        JsonNode results = JSON.readTree(report.results().toFile());
        JsonNode config = results.path("configs").path("cmmlu_arts");
        assertThat(config.path("style").asText()).isEqualTo("lm-eval");
        assertThat(config.path("split").asText()).isEqualTo("test");
        assertThat(config.path("num_fewshot").asInt()).isEqualTo(1);
        assertThat(results.path("versions").path("cmmlu_arts").asDouble()).isEqualTo(1);
        assertThat(results.path("coverage").path("cmmlu").asText()).isEqualTo("2 of 67 subjects");
        String first = line(report.samples().get(0), 0)
                .path("arguments")
                .path("gen_args_0")
                .path("arg_0")
                .asText();
        byte[] bytes = first.getBytes(StandardCharsets.UTF_8);
        assertThat(config.path("first_prompt_ids")).hasSize(bytes.length);
        assertThat(config.path("first_prompt_ids").get(1).asInt()).isEqualTo(bytes[1] & 0xFF);
    }

    @Test
    void shouldWrapCevalLetterPromptsInAUserMessage() throws IOException {
        write("val/law_val.csv", HEADER + "0,水,1,2,3,4,B\n1,火,1,2,3,4,A\n");

        ScoreReport report = run(EvalTask.CEVAL, new PromptOptions(false, true, false, true, Style.ORIGINAL, ""), 0);

        assertThat(report.tasks()).extracting(TaskScore::name).containsExactly("ceval_law");
        JsonNode ids = JSON.readTree(report.results().toFile())
                .path("configs")
                .path("ceval_law")
                .path("first_prompt_ids");
        int[] promptIds = new int[ids.size()];
        for (int i = 0; i < promptIds.length; i++) {
            promptIds[i] = ids.get(i).asInt();
        }
        try (Tokenizer tokenizer = Tokenizer.open(model)) {
            assertThat(tokenizer.decode(promptIds, false))
                    .isEqualTo("<|im_start|>system\nYou are a helpful assistant.<|im_end|>\n<|im_start|>user\n"
                            + "以下是一道单项选择题，请直接给出答案。水\nA. 1\nB. 2\nC. 3\nD. 4\n答案：<|im_end|>\n"
                            + "<|im_start|>assistant\n");
        }
    }

    @Test
    void shouldWriteASubmissionIfAnswersAreNotPublic() throws IOException {
        write("test/law_test.csv", "id,question,A,B,C,D\n0,水,1,2,3,4\n1,火,1,2,3,4\n");
        write("test/logic_test.csv", "id,question,A,B,C,D\n0,木,1,2,3,4\n");
        for (boolean scoreLetters : new boolean[] {true, false}) {
            PromptOptions options = new PromptOptions(false, scoreLetters, false, true, Style.ORIGINAL, "test");

            ScoreReport report = run(EvalTask.CEVAL, options, 0);

            assertThat(report.groups()).isEmpty();
            assertThat(report.primaryScoreByTask()).isEmpty();
            assertThat(report.tasks()).allMatch(task -> !task.metrics().containsKey("acc"));
            String name = scoreLetters ? "ceval_test" : "ceval_chat_test";
            String note = report.notes().get(report.notes().size() - 1);
            assertThat(note).contains("the correct answers of " + name + " are not public");
            JsonNode answers = JSON.readTree(Path.of(note.substring(note.indexOf("submit ") + "submit ".length()))
                    .toFile());
            assertThat(answers.path("law")).hasSize(2);
            assertThat(answers.path("logic")).hasSize(1);
            assertThat(answers.path("law").path("1").asText())
                    .isEqualTo(
                            line(report.samples().get(0), 1).path("prediction").asText())
                    .matches("[A-D]");
        }
    }

    /** Expected: lm-eval's pooled_sample_stderr for the samples 1 0 0 1 1 and 0 0 1. */
    @Test
    void shouldWeightLmEvalGroupsByQuestionCount() {
        Map<TaskScore, BenchmarkSubject> scores = new LinkedHashMap<>();
        scores.put(score("mmlu_anatomy", 0.6, 0.24494897427831783, 5), mmluSubject("anatomy"));
        scores.put(score("mmlu_law", 1.0 / 3, 1.0 / 3, 3), mmluSubject("international_law"));

        List<TaskScore.Group> groups = new ArrayList<>(BenchmarkGroups.of(scores));

        assertThat(groups).extracting(TaskScore.Group::name).containsExactly("mmlu", "mmlu_stem", "mmlu_humanities");
        assertThat(groups.get(0).members()).containsExactly("mmlu_stem", "mmlu_humanities");
        assertThat(groups.get(0).metrics().get("acc")).isCloseTo(0.5, within(1e-12));
        assertThat(groups.get(0).metrics().get("acc_stderr")).isCloseTo(0.19720265943665388, within(1e-12));
    }

    private static TaskScore score(String name, double accuracy, double standardError, long samples) {
        return new TaskScore(
                name,
                name,
                Map.of("acc", accuracy, "acc_stderr", standardError),
                Map.of("acc", true),
                samples,
                samples,
                0);
    }

    private static BenchmarkSubject mmluSubject(String subject) {
        return new BenchmarkSubject(ChoiceBenchmark.MMLU, Style.LM_EVAL, "mmlu", "test", subject);
    }
}
