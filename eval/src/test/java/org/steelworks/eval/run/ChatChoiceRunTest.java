package org.steelworks.eval.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.eval.fixture.TinyModel;
import org.steelworks.eval.score.ScoreReport;
import org.steelworks.eval.score.TaskScore;
import org.steelworks.eval.task.ChoiceBenchmark;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.eval.task.answer.ChoiceItem;

/**
 * Runs chat benchmarks on a model with random weights. Its answers are nonsense, so the tests check how they are graded
 * and recorded.
 */
class ChatChoiceRunTest {
    private static final ObjectMapper JSON = new ObjectMapper();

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
        try (OutputStream out = name.endsWith(".gz")
                ? new GZIPOutputStream(Files.newOutputStream(file))
                : Files.newOutputStream(file)) {
            out.write(text.getBytes(StandardCharsets.UTF_8));
        }
    }

    private EvalSpec spec(EvalTask task) {
        return EvalSpec.of(model, List.of(task), data, folder.resolve("out"))
                .withPromptOptions(new PromptOptions(true, false, true));
    }

    private static List<JsonNode> samples(Path file) throws IOException {
        List<JsonNode> samples = new ArrayList<>();
        for (String line : Files.readAllLines(file)) {
            samples.add(JSON.readTree(line));
        }
        return samples;
    }

    @Test
    void shouldRecordEnoughToReproduceEachVerdict() throws IOException {
        write("ceval/val/law_val.csv", "id,question,A,B,C,D,answer\n0,水是____。,1,2,3,4,B\n1,火是____。,1,2,3,4,A\n");
        write("ceval/val/logic_val.csv", "id,question,A,B,C,D,answer\n0,木,1,2,3,4,C\n");

        ScoreReport report = EvalRun.run(spec(EvalTask.CEVAL), EvalListener.NONE);

        assertThat(report.tasks()).extracting(TaskScore::name).containsExactly("ceval_chat_law", "ceval_chat_logic");
        assertThat(report.groups())
                .extracting(TaskScore.Group::name)
                .containsExactly("ceval_chat", "ceval_chat_humanities");
        for (int subject = 0; subject < 2; subject++) {
            double correct = 0;
            List<JsonNode> samples = samples(report.samples().get(subject));
            for (JsonNode line : samples) {
                ChoiceItem item =
                        new ChoiceItem("", line.path("doc").path("Question").asText(), List.of("1", "2", "3", "4"), 0);
                String response = line.path("resps").path(0).path(0).asText();
                assertThat(ChoiceBenchmark.CEVAL
                                .extractAnswer(response, item, false)
                                .answer())
                        .isEqualTo(line.path("prediction").asText());
                assertThat(line.path("arguments")
                                .path("gen_args_0")
                                .path("arg_0")
                                .asText())
                        .isEqualTo(ChoiceBenchmark.CEVAL.question(item, false));
                assertThat(line.path("rule").asText()).isNotEmpty();
                assertThat(line.path("acc").asDouble())
                        .isEqualTo(line.path("prediction").equals(line.path("target")) ? 1 : 0);
                correct += line.path("acc").asDouble();
            }
            assertThat(report.tasks().get(subject).metrics())
                    .containsEntry("acc", correct / samples.size())
                    .containsKeys("no_answer", "cut_off");
        }
    }

    @Test
    void shouldProduceTheSameSamplesWhenBatchedOrResumed() throws IOException {
        StringBuilder rows = new StringBuilder();
        for (int i = 0; i < 20; i++) {
            // A longer question leaves fewer positions in the context window, so its answer ends earlier.
            rows.append("{\"question\":\"").append("1+".repeat(30 + i)).append("1?\",\"answer\":\"#### 4\"}\n");
        }
        write("gsm8k/test.jsonl", rows.toString());
        EvalSpec spec = spec(EvalTask.GSM8K);
        List<JsonNode> unbatched = new ArrayList<>();
        List<JsonNode> batched = new ArrayList<>();
        EvalRun.open(spec, evaluation -> {
            for (int i = 0; i < 20; i++) {
                evaluation.compute(Gsm8kRun.NAME, i, i + 1L, (line, sample) -> unbatched.add(line));
            }
            evaluation.compute(Gsm8kRun.NAME, 0, 20, (line, sample) -> batched.add(line));
        });
        AtomicBoolean stop = new AtomicBoolean();
        assertThatThrownBy(() -> EvalRun.run(spec, (task, done, total) -> stop.set(done >= 3), stop::get))
                .isInstanceOf(EvalStopped.class);

        ScoreReport report = EvalRun.run(spec, EvalListener.NONE);

        assertThat(batched).isEqualTo(unbatched);
        assertThat(report.resumed()).isBetween(3L, 19L);
        assertThat(samples(report.samples().get(0))).containsExactlyElementsOf(JSON.readTree(unbatched.toString()));
    }

    /** The same question is read without a header, with numeric answers, from TSV and from gzip. */
    @Test
    void readsAllPublishedFileFormats() throws IOException {
        write("a/test/anatomy_test.csv", "Which one?,w,x,y,z,C\n");
        write("b/anatomy.tsv", "question\tA\tB\tC\tD\tanswer\nWhich one?\tw\tx\ty\tz\t2\n");
        write(
                "c/test/anatomy.jsonl.gz",
                "{\"question\":\"Which one?\",\"choices\":[\"w\",\"x\",\"y\",\"z\"],\"answer\":2}\n");
        write("d/test/anatomy_test.csv", "question,choice0,choice1,choice2,choice3,answer\nWhich one?,w,x,y,z,2\n");
        List<String> hashes = new ArrayList<>();
        for (String layout : List.of("a", "b", "c", "d")) {
            ScoreReport report = EvalRun.run(
                    EvalSpec.of(model, List.of(EvalTask.MMLU), data.resolve(layout), folder.resolve(layout))
                            .withPromptOptions(new PromptOptions(false, false, true)),
                    EvalListener.NONE);
            hashes.add(samples(report.samples().get(0)).get(0).path("doc_hash").asText());
        }
        assertThat(hashes).containsOnly(hashes.get(0));
    }

    @Test
    void shouldReportMissingSubjectsAndInvalidAnswers() throws IOException {
        write("ceval/val/law_val.csv", "id,question,A,B,C,D,answer\n0,水,1,2,3,4,E\n");

        assertThatThrownBy(() ->
                        EvalRun.run(spec(EvalTask.CEVAL).withPromptOptions(PromptOptions.DEFAULT), EvalListener.NONE))
                .hasMessageContaining("51 of 52 subjects of ceval are missing, such as accountant");
        assertThatThrownBy(() -> EvalRun.run(spec(EvalTask.CEVAL), EvalListener.NONE))
                .hasMessageContaining("law_val.csv, line 2: the answer is 'E'");
    }

    @Test
    void shouldTruncateALongQuestionAndRecordIt() throws IOException {
        write("cmmlu/test/arts.csv", ",Question,A,B,C,D,Answer\n0," + "长".repeat(300) + "尾巴,1,2,3,4,B\n");

        ScoreReport report = EvalRun.run(spec(EvalTask.CMMLU), EvalListener.NONE);

        JsonNode line = samples(report.samples().get(0)).get(0);
        assertThat(line.path("question_cut").asInt()).isBetween(250, 300);
        assertThat(line.path("arguments").path("gen_args_0").path("arg_0").asText())
                .contains("长尾巴\n\nA. 1");
        assertThat(report.tasks().get(0).name()).isEqualTo("cmmlu_chat_arts");
    }

    @Test
    void shouldBuildFewShotGsm8kPrompts() throws IOException {
        write("gsm8k/test.jsonl", "{\"question\":\"2 + 2?\",\"answer\":\"It is four.\\n#### 4\"}\n");
        write("gsm8k/train.jsonl", "{\"question\":\"1 + 1?\",\"answer\":\"Two.\\n#### 2\"}\n");

        ScoreReport report = EvalRun.run(spec(EvalTask.GSM8K).withFewShot(1), EvalListener.NONE);

        JsonNode line = samples(report.samples().get(0)).get(0);
        assertThat(line.path("arguments").path("gen_args_0").path("arg_0").asText())
                .isEqualTo("Question: 1 + 1?\nLet's think step by step\nTwo.\nThe answer is 2\n\n"
                        + "Question: 2 + 2?\nLet's think step by step");
        assertThat(report.primaryScoreByTask()).containsOnlyKeys("gsm8k_chat");
    }
}
