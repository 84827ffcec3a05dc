package org.steelworks.eval.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.eval.fixture.TinyBenchmark;
import org.steelworks.eval.fixture.TinyModel;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.eval.score.ScoreReport;
import org.steelworks.eval.score.TaskScore;
import org.steelworks.eval.task.EvalTask;

class EvalRunTest {
    private static final Clock NOON = Clock.fixed(Instant.parse("2026-03-01T12:00:00Z"), ZoneOffset.UTC);
    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    private Path folder;

    private EvalSpec spec;

    @BeforeEach
    void prepare() throws IOException {
        Path model = TinyModel.write(folder.resolve("model"));
        Path benchmark = TinyBenchmark.write(folder.resolve("data/cmmlu"));
        spec = EvalSpec.of(model, List.of(EvalTask.CMMLU), benchmark.getParent(), folder.resolve("out"))
                .withPromptOptions(new PromptOptions(false, false, true));
    }

    @Test
    void scoresAreMeansOfPerSampleAccuracy() throws IOException {
        ScoreReport report = EvalRun.run(spec, EvalListener.NONE, () -> false, NOON);

        assertThat(report.tasks()).extracting(TaskScore::name).containsExactly("cmmlu_arts", "cmmlu_virology");
        assertThat(report.tasks()).extracting(TaskScore::samples).containsExactly(5L, 3L);
        double sum = 0;
        for (int i = 0; i < 2; i++) {
            double correct = 0;
            List<JsonNode> lines = lines(report.samples().get(i));
            for (JsonNode line : lines) {
                boolean agrees = line.path("prediction").equals(line.path("target"));
                assertThat(line.path("acc").asDouble()).isEqualTo(agrees ? 1 : 0);
                correct += line.path("acc").asDouble();
            }
            double accuracy = correct / lines.size();
            assertThat(report.tasks().get(i).metrics().get("acc")).isEqualTo(accuracy);
            sum += accuracy;
        }
        assertThat(report.primaryScoreByTask()).containsEntry("cmmlu", sum / 2);
        assertThat(report.groups())
                .extracting(TaskScore.Group::name)
                .containsExactly("cmmlu", "cmmlu_stem", "cmmlu_humanities");
    }

    @Test
    void shouldWriteFilesInLmEvalLayout() throws IOException {
        ScoreReport report = EvalRun.run(spec, EvalListener.NONE, () -> false, NOON);

        assertThat(report.results().getFileName()).hasToString("results_2026-03-01T12-00-00.000000.json");
        assertThat(report.results().getParent().getFileName().toString()).endsWith("__model");
        JsonNode results = JSON.readTree(report.results().toFile());
        JsonNode arts = results.path("results").path("cmmlu_arts");
        assertThat(arts.path("acc,none").isNumber()).isTrue();
        assertThat(arts.path("acc_stderr,none").isNumber()).isTrue();
        assertThat(arts.path("alias").asText()).isEqualTo("- arts");
        assertThat(results.path("results").path("cmmlu").path("acc,none").isNumber())
                .isTrue();
        assertThat(results.path("group_subtasks").path("cmmlu").toString())
                .isEqualTo("[\"cmmlu_arts\",\"cmmlu_virology\"]");
        assertThat(results.path("n-shot").path("cmmlu_arts").asInt()).isZero();
        assertThat(results.path("n-samples").path("cmmlu_arts").toString())
                .isEqualTo("{\"original\":5,\"effective\":5}");
        assertThat(results.path("higher_is_better")
                        .path("cmmlu_arts")
                        .path("acc")
                        .asBoolean())
                .isTrue();
        assertThat(results.path("versions").has("cmmlu_arts")).isTrue();
        assertThat(results.path("configs").path("cmmlu_arts").path("task").asText())
                .isEqualTo("cmmlu_arts");
        assertThat(results.path("total_evaluation_time_seconds").isTextual()).isTrue();
        for (String key : List.of("groups", "config", "date", "task_hashes", "chat_template_sha", "model_name")) {
            assertThat(results.has(key)).as(key).isTrue();
        }
        JsonNode sample = lines(report.samples().get(0)).get(1);
        assertThat(sample.path("doc_id").asInt()).isEqualTo(1);
        assertThat(sample.path("doc").path("Question").asText()).isEqualTo("红,绿");
        assertThat(sample.path("target").asText()).isEqualTo("A");
        assertThat(sample.path("arguments").path("gen_args_3").path("arg_1").asText())
                .isEqualTo("D");
        assertThat(sample.path("resps")).hasSize(4);
        assertThat(sample.path("doc_hash").asText()).hasSize(64);
        assertThat(report.samples().get(0).getFileName())
                .hasToString("samples_cmmlu_arts_2026-03-01T12-00-00.000000.jsonl");
    }

    @Test
    void shouldResumeWithTheSameScores() throws IOException {
        ScoreReport uninterrupted = EvalRun.run(spec, EvalListener.NONE, () -> false, NOON);
        EvalSpec interruptedSpec = new EvalSpec(
                spec.model(),
                null,
                spec.tasks(),
                spec.data(),
                folder.resolve("stopped"),
                EvalSpec.ALL,
                0,
                List.of(),
                ModelDevice.cpu(1),
                spec.promptOptions());
        AtomicInteger done = new AtomicInteger();
        EvalListener counting = (task, count, total) -> done.set((int) count);

        assertThatThrownBy(() -> EvalRun.run(interruptedSpec, counting, () -> done.get() >= 6, NOON))
                .isInstanceOf(EvalStopped.class)
                .hasMessageContaining("after 6 of 8 samples");
        ScoreReport resumed = EvalRun.run(interruptedSpec, EvalListener.NONE, () -> false, NOON);

        assertThat(resumed.resumed()).isEqualTo(6);
        assertThat(resumed.tasks()).isEqualTo(uninterrupted.tasks());
        for (int i = 0; i < uninterrupted.samples().size(); i++) {
            assertThat(resumed.samples().get(i))
                    .hasSameTextualContentAs(uninterrupted.samples().get(i));
        }
        try (Stream<Path> journals = Files.list(folder.resolve("stopped/.journal"))) {
            assertThat(journals).isEmpty();
        }
    }

    @Test
    void recomputesAnEditedQuestionOnResume() throws IOException {
        AtomicInteger done = new AtomicInteger();
        assertThatThrownBy(() ->
                        EvalRun.run(spec, (task, count, total) -> done.set((int) count), () -> done.get() >= 7, NOON))
                .isInstanceOf(EvalStopped.class);
        Path arts = spec.data().resolve("cmmlu/test/arts.csv");
        Files.writeString(arts, Files.readString(arts).replace("水", "水是什么"));

        ScoreReport report = EvalRun.run(spec, EvalListener.NONE, () -> false, NOON);

        assertThat(lines(report.samples().get(0)).get(3).path("arguments").toString())
                .contains("水是什么");
    }

    @Test
    void appliesTheSampleLimitAndFewShotCount() throws IOException {
        ScoreReport report = EvalRun.run(spec.withLimit(2).withFewShot(1), EvalListener.NONE, () -> false, NOON);

        assertThat(report.tasks()).extracting(TaskScore::samples).containsExactly(2L, 2L);
        assertThat(report.tasks()).extracting(TaskScore::available).containsExactly(5L, 3L);
        String prompt = lines(report.samples().get(0))
                .get(0)
                .path("arguments")
                .path("gen_args_0")
                .path("arg_0")
                .asText();
        assertThat(prompt).contains("题目：日\nA. 1\nB. 2\nC. 3\nD. 4\n答案是：A\n\n题目：一加一\n");
    }

    @Test
    void shouldCountACustomSubjectOnlyInTheOverallScore() throws IOException {
        Path benchmark = spec.data().resolve("cmmlu/test");
        Files.move(benchmark.resolve("virology.csv"), benchmark.resolve("alchemy.csv"));

        ScoreReport report = EvalRun.run(spec, EvalListener.NONE, () -> false, NOON);

        assertThat(report.tasks()).extracting(TaskScore::name).containsExactly("cmmlu_alchemy", "cmmlu_arts");
        assertThat(report.groups()).extracting(TaskScore.Group::name).containsExactly("cmmlu", "cmmlu_humanities");
        assertThat(report.notes()).singleElement().asString().contains("alchemy is not a subject of CMMLU");
        assertThat(lines(report.samples().get(0)).get(0).path("arguments").toString())
                .contains("以下是关于alchemy的单项选择题");
    }

    @Test
    void shouldApplyPromptMappers() throws IOException {
        List<String> mappers = List.of("fix_unicode_mapper", "punctuation_normalization_mapper");
        ScoreReport report = EvalRun.run(spec.withPromptMappers(mappers), EvalListener.NONE, () -> false, NOON);

        String prompt = lines(report.samples().get(0))
                .get(0)
                .path("arguments")
                .path("gen_args_0")
                .path("arg_0")
                .asText();
        assertThat(prompt).startsWith("以下是关于艺术学的单项选择题,请直接给出正确答案的选项.").endsWith("答案是:");
        assertThatThrownBy(() -> EvalRun.run(spec.withPromptMappers(List.of("fix_unicod_mapper")), EvalListener.NONE))
                .hasMessageContaining("fix_unicode_mapper");
        assertThatThrownBy(() -> EvalRun.run(spec.withPromptMappers(List.of("text_length_filter")), EvalListener.NONE))
                .hasMessageContaining("cannot be a prompt mapper");
        List<String> withFile = List.of("perplexity_filter: {kenlm_model: marker}\n  - fix_unicode_mapper");
        assertThatThrownBy(() -> EvalRun.run(spec.withPromptMappers(withFile), EvalListener.NONE))
                .hasMessageContaining("give names without parameters");
    }

    @Test
    void shouldReadPromptMappersFromTheDataFolder() throws IOException {
        Path prompts = spec.data().resolve("cmmlu/prompts.json");
        Files.writeString(prompts, "{\"prompt_mappers\": [\"punctuation_normalization_mapper\"]}");

        ScoreReport withDataMappers = EvalRun.run(spec, EvalListener.NONE, () -> false, NOON);

        assertThat(lines(withDataMappers.samples().get(0))
                        .get(0)
                        .path("arguments")
                        .toString())
                .contains("答案是:");
        assertThat(withDataMappers.notes()).singleElement().asString().contains("punctuation_normalization_mapper");
        ScoreReport plain = EvalRun.run(spec.withPromptMappers(List.of()), EvalListener.NONE, () -> false, NOON);
        assertThat(lines(plain.samples().get(0)).get(0).path("arguments").toString())
                .contains("答案是：");
        Files.writeString(prompts, "{\"prompt_mapper\": []}");
        assertThatThrownBy(() -> EvalRun.run(spec, EvalListener.NONE))
                .hasMessageContaining("prompts.json: key prompt_mappers");
    }

    @Test
    void shouldMatchSteelLlmLossInPerplexity() throws IOException {
        TinyShards shards = TinyShards.write(folder.resolve("shards"));
        EvalSpec perplexitySpec = new EvalSpec(
                TinyShards.writeModel(folder.resolve("bare")),
                null,
                List.of(EvalTask.PERPLEXITY),
                folder.resolve("shards"),
                folder.resolve("out"),
                EvalSpec.ALL,
                0,
                List.of(),
                ModelDevice.cpu(1),
                PromptOptions.DEFAULT);

        TaskScore score = EvalRun.run(perplexitySpec, EvalListener.NONE, () -> false, NOON)
                .tasks()
                .get(0);

        // the manifest's tolerance for the forward loss against PyTorch
        assertThat(score.metrics().get("loss_per_token")).isCloseTo(shards.loss(), within(6.8e-6));
        assertThat(score.metrics().get("perplexity"))
                .isEqualTo(Math.exp(score.metrics().get("loss")));
        assertThat(score.samples()).isEqualTo(2);
    }

    @Test
    void rejectsShardsPackedWithADifferentTokenizer() throws IOException {
        TinyShards.write(folder.resolve("shards"));
        EvalSpec perplexitySpec = EvalSpec.of(
                spec.model(), List.of(EvalTask.PERPLEXITY), folder.resolve("shards"), folder.resolve("out"));
        assertThatThrownBy(() -> EvalRun.run(perplexitySpec, EvalListener.NONE))
                .hasMessageContaining("packed with the tokenizer");
    }

    @Test
    void shouldReportMissingData() {
        EvalSpec missingDataSpec = EvalSpec.of(spec.model(), spec.tasks(), folder.resolve("nowhere"), spec.out());
        assertThatThrownBy(() -> EvalRun.run(missingDataSpec, EvalListener.NONE))
                .isInstanceOf(NoSuchFileException.class)
                .hasMessageContaining("nowhere");
        EvalSpec noShards = EvalSpec.of(spec.model(), List.of(EvalTask.PERPLEXITY), spec.data(), spec.out());
        assertThatThrownBy(() -> EvalRun.run(noShards, EvalListener.NONE)).hasMessageContaining("index.json");
    }

    @Test
    void dropsFewShotExamplesBeforeTruncatingTheQuestion() throws IOException {
        Path arts = spec.data().resolve("cmmlu/test/arts.csv");
        Files.writeString(
                arts,
                Files.readString(arts) + "5," + "长".repeat(45) + ",1,2,3,4,A\n6," + "长".repeat(300) + "尾,1,2,3,4,A\n");

        ScoreReport report = EvalRun.run(spec.withFewShot(1), EvalListener.NONE, () -> false, NOON);

        List<JsonNode> lines = lines(report.samples().get(0));
        assertThat(lines.get(0).path("examples_left_out").asInt()).isZero();
        assertThat(lines.get(5).path("examples_left_out").asInt()).isEqualTo(1);
        assertThat(lines.get(5).path("description_left_out").asInt()).isEqualTo(1);
        assertThat(lines.get(5).path("question_cut").asInt()).isZero();
        // the 256 bytes include 42 for "题目：", "\nA. 1" to "\nD. 4" and "\n答案是：", and 3 for "尾"
        String prompt =
                lines.get(6).path("arguments").path("gen_args_0").path("arg_0").asText();
        assertThat(prompt.getBytes(StandardCharsets.UTF_8)).hasSizeBetween(254, 256);
        assertThat(prompt).startsWith("题目：长").contains("长尾\nA. 1");
        assertThat(lines.get(6).path("question_cut").asInt())
                .isEqualTo(300 - (int) prompt.chars().filter(c -> c == '长').count());
        JsonNode config =
                JSON.readTree(report.results().toFile()).path("configs").path("cmmlu_arts");
        assertThat(config.path("samples_with_fewer_examples").asInt()).isEqualTo(2);
        assertThat(config.path("samples_cut").asInt()).isEqualTo(1);
        assertThat(report.notes())
                .singleElement()
                .asString()
                .contains("2 had fewer examples, 2 had no subject line, and 1 were truncated at the start");
    }

    @Test
    void shouldTruncateOptionsThatExceedTheContext() throws IOException {
        Path arts = spec.data().resolve("cmmlu/test/arts.csv");
        Files.writeString(arts, Files.readString(arts) + "5,水," + "长".repeat(90) + ",2,3,4,A\n");

        ScoreReport report = EvalRun.run(spec, EvalListener.NONE, () -> false, NOON);

        List<JsonNode> lines = lines(report.samples().get(0));
        assertThat(lines.get(0).has("options_cut")).isFalse();
        // the 256 bytes include "题目：", "\nA. " to "\nD. 4" and "\n答案是："
        JsonNode truncatedSample = lines.get(5);
        assertThat(truncatedSample.path("question_cut").asInt()).isEqualTo(1);
        String prompt = truncatedSample
                .path("arguments")
                .path("gen_args_0")
                .path("arg_0")
                .asText();
        assertThat(prompt.getBytes(StandardCharsets.UTF_8)).hasSizeBetween(254, 256);
        assertThat(prompt).contains("长\nB. 2");
        assertThat(truncatedSample.path("options_cut").asInt())
                .isEqualTo(90 - (int) prompt.chars().filter(c -> c == '长').count());
    }

    @Test
    void validatesDataBeforeLoadingTheModel() throws IOException {
        Files.writeString(spec.data().resolve("cmmlu/test/arts.csv"), ",Question,A,B,C,D,Answer\n");
        Files.delete(spec.model().resolve("model.safetensors"));

        assertThatThrownBy(() -> EvalRun.run(spec, EvalListener.NONE))
                .hasMessageContaining("arts.csv: holds no question");
    }

    private static List<JsonNode> lines(Path file) throws IOException {
        List<JsonNode> lines = new ArrayList<>();
        for (String line : Files.readAllLines(file)) {
            lines.add(JSON.readTree(line));
        }
        return lines;
    }
}
