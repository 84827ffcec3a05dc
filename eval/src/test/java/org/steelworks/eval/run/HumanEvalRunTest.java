package org.steelworks.eval.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.eval.fixture.TinyModel;
import org.steelworks.eval.score.ScoreReport;
import org.steelworks.eval.task.EvalTask;

/**
 * Tests HumanEval evaluation and rescoring. A model with random weights generates the answers, which the rescoring test
 * replaces with correct ones.
 */
@Tag("needs-bubblewrap")
class HumanEvalRunTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String FUNCTION_PROMPT = "def grow(n):\n    '''Adds 1.'''\n";
    private static final String UNIT_TEST = "def check(f):\n    assert f(1) == 2\n";

    @TempDir
    private Path folder;

    private Path model;
    private Path data;

    @BeforeEach
    void prepare() throws IOException {
        model = TinyModel.write(folder.resolve("model"));
        data = Files.createDirectories(folder.resolve("data/humaneval"));
    }

    private static String problem(String id, String solution) {
        return JSON.createObjectNode()
                        .put("task_id", id)
                        .put("prompt", FUNCTION_PROMPT)
                        .put("entry_point", "grow")
                        .put("canonical_solution", solution)
                        .put("test", UNIT_TEST)
                + "\n";
    }

    private ScoreReport evaluate(EvalTask... tasks) throws IOException {
        return EvalRun.run(
                EvalSpec.of(model, List.of(tasks), data.getParent(), folder.resolve("out"))
                        .withPromptOptions(new PromptOptions(true, false, true)),
                EvalListener.NONE);
    }

    private static ObjectNode line(Path samples, int number) throws IOException {
        return (ObjectNode) JSON.readTree(Files.readAllLines(samples).get(number));
    }

    private static void replaceAnswer(Path samples, String response) throws IOException {
        ObjectNode line = line(samples, 0);
        line.putArray("resps").addArray().add(response);
        List<String> lines = Files.readAllLines(samples);
        lines.set(0, line.toString());
        Files.write(samples, lines);
    }

    @Test
    void shouldRecordThePromptAndVerdictOfEachSample() throws IOException {
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(data.resolve("HumanEval.jsonl.gz")))) {
            out.write((problem("t/0", "    return n + 1\n") + problem("t/1", "    return 1 + n\n"))
                    .getBytes(StandardCharsets.UTF_8));
        }

        ScoreReport report = evaluate(EvalTask.HUMANEVAL);

        assertThat(report.primaryScoreByTask()).containsEntry("humaneval_chat", 0.0);
        JsonNode line = line(report.samples().get(0), 1);
        assertThat(line.path("doc").path("task_id").asText()).isEqualTo("t/1");
        assertThat(line.path("arguments").path("gen_args_0").path("arg_0").asText())
                .isEqualTo("Write a Python function `grow(n)` to solve the following problem:\nAdds 1.\n"
                        + FUNCTION_PROMPT);
        assertThat(line.path("rule").asText()).isNotEmpty();
        assertThat(line.path("verdict").asText()).startsWith("failed: ");
    }

    @Test
    void shouldReportFailingReferenceSolutionsBeforeGenerating() throws IOException {
        Files.writeString(
                data.resolve("HumanEval.jsonl"),
                problem("t/0", "    return n + 1\n") + problem("t/1", "    return n\n"));

        assertThatThrownBy(() -> evaluate(EvalTask.HUMANEVAL))
                .hasMessageContaining("solutions do not pass")
                .hasMessageContaining("t/1 (failed: AssertionError")
                .hasMessageNotContaining("t/0");
        assertThat(folder.resolve("out")).doesNotExist();
    }

    @Test
    void shouldReportInvalidProblems() throws IOException {
        assertThatThrownBy(() -> evaluate(EvalTask.HUMANEVAL))
                .hasMessageContaining("HumanEval.jsonl: there is no such file");
        Files.writeString(
                data.resolve("HumanEval.jsonl"), problem("t/0", "    return n + 1\n") + "{\"task_id\":\"t/1\"}\n");
        assertThatThrownBy(() -> evaluate(EvalTask.HUMANEVAL))
                .hasMessageContaining("HumanEval.jsonl, line 2: has no prompt");
        Files.writeString(data.resolve("HumanEval.jsonl"), problem("t/0", "x").replace("'''", ""));
        assertThatThrownBy(() -> evaluate(EvalTask.HUMANEVAL))
                .hasMessageContaining("line 1: t/0: the prompt needs")
                .hasMessageContaining("triple quotes");
    }

    @Test
    void rescoresSavedAnswersWithoutTheModel() throws IOException {
        Files.writeString(data.resolve("HumanEval.jsonl"), problem("t/0", "    return n + 1\n"));
        Path benchmarks = data.getParent();
        Files.writeString(benchmarks.resolve("test.jsonl"), "{\"question\":\"2 + 2?\",\"answer\":\"#### 4\"}\n");
        Files.createDirectories(benchmarks.resolve("ceval/val"));
        Files.writeString(
                benchmarks.resolve("ceval/val/law_val.csv"),
                "id,question,A,B,C,D,answer\n0,水,1,2,3,4,C\n1,木,1,2,3,4,A\n");
        Files.createDirectories(benchmarks.resolve("cmmlu/test"));
        Files.writeString(benchmarks.resolve("cmmlu/test/arts.csv"), ",Question,A,B,C,D,Answer\n0,火,1,2,3,4,B\n");
        ScoreReport first = evaluate(EvalTask.HUMANEVAL, EvalTask.GSM8K, EvalTask.CEVAL, EvalTask.CMMLU);
        Files.move(model, folder.resolve("gone"));

        ScoreReport rescored = RescoreRun.run(folder.resolve("out"));

        assertThat(rescored.tasks()).isEqualTo(first.tasks());
        assertThat(rescored.groups()).isEqualTo(first.groups());
        assertThat(rescored.results()).hasParent(first.results().getParent()).isNotEqualTo(first.results());
        for (int task = 0; task < 4; task++) {
            assertThat(rescored.samples().get(task))
                    .hasSameTextualContentAs(first.samples().get(task));
        }

        replaceAnswer(rescored.samples().get(0), "Sure!\n```python\ndef grow(n):\n    return 1 + n\n```\n");
        replaceAnswer(rescored.samples().get(1), "2 + 2 = 4.");
        replaceAnswer(rescored.samples().get(2), "答案是C。");
        replaceAnswer(rescored.samples().get(3), "B");
        ScoreReport corrected = RescoreRun.run(rescored.results().getParent());

        assertThat(corrected.primaryScoreByTask())
                .containsEntry("humaneval_chat", 1.0)
                .containsEntry("gsm8k_chat", 1.0)
                .containsEntry("cmmlu_chat", 1.0);
        JsonNode line = line(corrected.samples().get(0), 0);
        assertThat(line.path("prediction").asText()).isEqualTo("    return 1 + n");
        assertThat(line.path("verdict").asText()).isEqualTo("passed");
    }

    @Test
    void shouldReportFoldersWithoutAnswers() throws IOException {
        assertThatThrownBy(() -> RescoreRun.run(folder.resolve("nowhere")))
                .hasMessageContaining("there is no such folder");
        assertThatThrownBy(() -> RescoreRun.run(folder)).hasMessageContaining("holds no results_TIME.json");
        Files.createDirectories(data.resolve("test"));
        Files.writeString(data.resolve("test/arts.csv"), ",Question,A,B,C,D,Answer\n0,火,1,2,3,4,B\n");
        EvalRun.run(EvalSpec.of(model, List.of(EvalTask.CMMLU), data, folder.resolve("letters")), EvalListener.NONE);
        assertThatThrownBy(() -> RescoreRun.run(folder.resolve("letters")))
                .hasMessageContaining("no task with generated answers");
    }
}
