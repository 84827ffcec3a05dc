package org.steelworks.ops.cli.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.io.Disk;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.run.finetune.QuantizationCheck;
import org.steelworks.ops.run.finetune.SubmittedExamples;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.recipe.RunRecipes;
import org.steelworks.ops.testkit.TinyModel;

/** Follows the warnings about a run's data to the console and to the run's events. */
class DataWarningsSystemTest {
    private static final String OVERLAP = "2 of 3 validation rows start with a question that is also trained on";

    @TempDir
    Path folder;

    private Path recipe;

    private static String rows(int from, int to, String moreFields) {
        return IntStream.range(from, to)
                .mapToObj(n -> "{\"instruction\": \"q" + n + "\", \"output\": \"a\"" + moreFields + "}\n")
                .collect(Collectors.joining());
    }

    @BeforeEach
    void write() throws IOException {
        TinyModel.write(folder.resolve("model"));
        Files.writeString(
                folder.resolve("train.jsonl"),
                rows(0, 200, ", \"hint\": \"warning: h\"")
                        + "{\"instruction\": \"[INST]\", \"output\": \"a\"}\nnot JSON\n");
        Files.writeString(folder.resolve("held-out.jsonl"), rows(198, 201, ""));
        recipe = Files.writeString(folder.resolve("sft.yaml"), """
                kind: sft
                model: {init: model}
                data: {train: [{path: train.jsonl}], validation: [{path: held-out.jsonl}]}
                train: {steps: 1, global_batch: 1, micro_batch: 1, precision: fp32, schedule: {warmup_steps: 0}}
                """);
    }

    @Test
    void shouldFileEachWarningAsAWarningAndNothingElse() throws IOException {
        CliRun run = CliRun.of("train", recipe, "--dir", folder.resolve("run"), "--workers=1");

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(run.err()).containsOnlyOnce(OVERLAP).contains("warning: " + OVERLAP);
        assertThat(reasons("warning"))
                .satisfiesExactly(
                        text -> assertThat(text).startsWith("invalid rows are left out: 1 of 205"),
                        text -> assertThat(text).startsWith(OVERLAP),
                        text -> assertThat(text).startsWith("1 row already has chat markers"),
                        text -> assertThat(text).contains("not used: hint", "hint: 200 rows, such as"));
        assertThat(reasons("examples")).isNotEmpty().noneMatch(text -> text.contains("warning"));
        assertThat(reasons("stopping")).doesNotContain("the run starts");
    }

    @Test
    void shouldValidateOnlyQuestionsThatAreNotTrainedOn() throws IOException {
        Files.writeString(folder.resolve("held-out.jsonl"), rows(198, 200, ""));
        assertThat(Steel.expectFailure("train", recipe, "--dir", folder.resolve("refused")))
                .contains("data.validation: every row starts with a question that is also trained on");

        Files.writeString(folder.resolve("held-out.jsonl"), rows(198, 201, ""));
        Steel.ok("train", recipe, "--dir", folder.resolve("shared"), "--workers=1");
        Files.writeString(folder.resolve("held-out.jsonl"), rows(200, 201, ""));
        Steel.ok("train", recipe, "--dir", folder.resolve("clean"), "--workers=1");

        assertThat(Steel.metric(folder.resolve("shared"), 1, "validation_loss"))
                .isEqualTo(Steel.metric(folder.resolve("clean"), 1, "validation_loss"));
    }

    private List<String> reasons(String type) throws IOException {
        List<String> reasons = new ArrayList<>();
        for (String line : Files.readAllLines(folder.resolve("run/events.jsonl"))) {
            JsonNode event = new ObjectMapper().readTree(line);
            if (event.path("type").asText().equals(type)) {
                reasons.add(event.path("reason").asText());
            }
        }
        return reasons;
    }

    @Test
    void shouldWarnOfSharedQuestionsAtTheSubmission() throws IOException {
        SubmittedExamples survey = new SubmittedExamples(RunRecipes.reader().read(recipe, Overrides.none()));

        assertThat(ChildTasks.IN_PROCESS.run(survey).get(0).path("lines").toString())
                .contains("warning: " + OVERLAP);
    }

    @Test
    void shouldWarnIfTheCostOfQuantizingIsNotMeasured() throws IOException {
        Files.writeString(recipe, "lora: {rank: 2, base: nf4}\n", StandardOpenOption.APPEND);
        Path run = Files.createDirectory(folder.resolve("run"));
        RunSpec.Training spec = TuningRun.prepare(
                RunRecipes.reader().read(recipe, Overrides.none()).training(), run);
        Disk.delete(run.resolve(TuningRun.FOLDER));

        assertThat(QuantizationCheck.warning(spec, run))
                .isEqualTo(ReasonCode.QUANTIZING_UNMEASURED.of(ReasonCode.QUANTIZING_LACKS_DATA.of()));
    }
}
