package org.steelworks.eval.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.eval.fixture.TinyModel;
import org.steelworks.eval.score.ScoreReport;
import org.steelworks.eval.task.EvalTask;

/**
 * Tests multiple-choice benchmarks that are scored by continuation likelihood. The questions are made up, and the
 * expected prompts follow lm-eval 0.4.13.
 */
class ClozeRunTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String ARC = "{'question': {'stem': 'Ice is', 'choices': [{'text': 'hot', 'label': '1'},"
            + " {'text': 'cold', 'label': '2'}]}, 'answerKey': '2'}";

    @TempDir
    private Path temp;

    private void write(String file, String... rows) throws IOException {
        Path path = temp.resolve("data").resolve(file);
        Files.createDirectories(path.getParent());
        Files.writeString(path, String.join("\n", rows).replace('\'', '"') + "\n");
    }

    private EvalSpec spec(String out, EvalTask... tasks) throws IOException {
        Path model = temp.resolve("model");
        return EvalSpec.of(
                Files.exists(model) ? model : TinyModel.write(model),
                List.of(tasks),
                temp.resolve("data"),
                temp.resolve(out));
    }

    private static ScoreReport run(EvalSpec spec) throws IOException {
        return EvalRun.run(spec, (task, done, total) -> {});
    }

    private static JsonNode line(ScoreReport report, int task, int sample) throws IOException {
        return JSON.readTree(Files.readAllLines(report.samples().get(task)).get(sample));
    }

    private static String promptAndGoldAnswer(JsonNode line) {
        JsonNode gold =
                line.path("arguments").path("gen_args_" + line.path("target").asText());
        return gold.path("arg_0").asText() + "|" + gold.path("arg_1").asText();
    }

    @Test
    void upstreamAndHubLayoutsProduceLmEvalPrompts() throws IOException {
        write(
                "hellaswag/data/hellaswag_val.jsonl",
                "{'activity_label': 'Tea', 'ctx_a': '[header] How to brew [title] Boil it. [step] Wait.',"
                        + " 'ctx_b': 'then BOB', 'endings': ['naps.', ' pours. [substeps] Sip. '], 'label': 1}");
        write("ARC-V1-Feb2018-2/ARC-Easy/ARC-Easy-Test.jsonl", ARC);
        write(
                "ai2_arc/ARC-Challenge/test-00000-of-00001.jsonl",
                "{'question': 'Fire is', 'choices': {'text': ['a', 'b', 'c', 'd', 'hot'],"
                        + " 'label': ['A', 'B', 'C', 'D', 'E']}, 'answerKey': 'E'}");
        write("piqa/valid.jsonl", "{'goal': 'Dry a cup', 'sol1': 'Soak it', 'sol2': 'Wipe it'}");
        write("piqa/valid-labels.lst", "1");
        write(
                "winogrande/winogrande_1.1/dev.jsonl",
                "{'sentence': 'Al beat Bo as _  ran. ', 'option1': 'Al', 'option2': 'Bo', 'answer': '1'}");
        write("openbookqa/Data/Main/test.jsonl", ARC);

        ScoreReport report = run(spec(
                "out",
                EvalTask.HELLASWAG,
                EvalTask.ARC_EASY,
                EvalTask.ARC_CHALLENGE,
                EvalTask.PIQA,
                EvalTask.WINOGRANDE,
                EvalTask.OPENBOOKQA));

        List<String> prompts = new ArrayList<>();
        for (int task = 0; task < 6; task++) {
            prompts.add(promptAndGoldAnswer(line(report, task, 0)));
        }
        assertThat(prompts)
                .containsExactly(
                        "Tea: How to brew. Boil it. Wait. Then bob| pours. Sip.",
                        "Question: Ice is\nAnswer:| cold",
                        "Question: Fire is\nAnswer:| hot",
                        "Question: Dry a cup\nAnswer:| Wipe it",
                        "Al beat Bo as Al| ran.",
                        "Ice is| cold");
        assertThat(report.primaryScores())
                .extracting(ScoreReport.PrimaryScore::metric)
                .containsExactly("acc_norm", "acc_norm", "acc_norm", "acc_norm", "acc", "acc_norm");
    }

    /**
     * Each byte costs this random model about 6 nats. The short option therefore wins on total likelihood, and the long
     * one per character.
     */
    @Test
    void longPromptsAreTruncatedAndLengthNormalizationCanChangeTheAnswer() throws IOException {
        write("valid.jsonl", "{'goal': '" + "x".repeat(300) + "', 'sol1': 'a', 'sol2': 'abcdefghij', 'label': 1}");

        ScoreReport report = run(spec("out", EvalTask.PIQA));

        assertThat(report.tasks().get(0).metrics()).containsEntry("acc", 0.0).containsEntry("acc_norm", 1.0);
        assertThat(line(report, 0, 0).path("tokens_cut").asInt()).isEqualTo(10 + 300 + 8 + 11 - 257);
        assertThat(report.notes()).anyMatch(note -> note.startsWith("1 prompts of piqa are too long"));
    }

    /** Python's random.Random(1234) draws [7, 1, 0] and then [1, 0, 9] from range(10). */
    @Test
    void fewShotExamplesAreDrawnAsInLmEvalAndAResumedRunWritesTheSameSamples() throws IOException {
        String row = "{'goal': 'g%d', 'sol1': 'a', 'sol2': 'b', 'label': 1}";
        write("train.jsonl", IntStream.range(0, 10).mapToObj(row::formatted).toArray(String[]::new));
        write("valid.jsonl", row.formatted(20), row.formatted(21));
        EvalSpec stopped = spec("stopped", EvalTask.PIQA).withFewShot(2);
        AtomicBoolean stop = new AtomicBoolean();

        ScoreReport uninterrupted = run(spec("whole", EvalTask.PIQA).withFewShot(2));
        assertThatThrownBy(() -> EvalRun.run(stopped, (task, done, total) -> stop.set(true), stop::get))
                .isInstanceOf(EvalStopped.class);
        ScoreReport resumed = run(stopped);

        assertThat(promptAndGoldAnswer(line(uninterrupted, 0, 1)))
                .isEqualTo("Question: g1\nAnswer: b\n\nQuestion: g0\nAnswer: b\n\nQuestion: g21\nAnswer:| b");
        assertThat(resumed.resumed()).isEqualTo(1);
        assertThat(resumed.samples().get(0))
                .hasSameTextualContentAs(uninterrupted.samples().get(0));
    }

    @Test
    void shouldRejectInvalidDataWithItsLocation() throws IOException {
        write("test.jsonl", ARC);
        write("piqa/valid.jsonl", "{'goal': 'g', 'sol1': 'a', 'sol2': 'b'}");
        write("winogrande/dev.jsonl", "{'sentence': 'no gap', 'option1': 'a', 'option2': 'b', 'answer': '1'}");

        assertThatThrownBy(() -> run(spec("out", EvalTask.ARC_EASY, EvalTask.OPENBOOKQA)))
                .hasMessageContaining("would be read for both arc_easy and openbookqa");
        assertThatThrownBy(() -> run(spec("out", EvalTask.ARC_EASY).withFewShot(1)))
                .hasMessageContaining("ARC-Easy-Train.jsonl");
        assertThatThrownBy(() -> run(spec("out", EvalTask.WINOGRANDE)))
                .hasMessageContainingAll("dev.jsonl, line 1", "no _ for the gap");
        assertThatThrownBy(() -> run(spec("out", EvalTask.PIQA))).hasMessageContaining("valid-labels.lst");
        write("piqa/valid-labels.lst", "0", "1");
        assertThatThrownBy(() -> run(spec("out", EvalTask.PIQA))).hasMessageContaining("has 2 labels");
    }
}
