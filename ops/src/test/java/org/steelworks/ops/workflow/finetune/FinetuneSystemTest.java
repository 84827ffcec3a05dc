package org.steelworks.ops.workflow.finetune;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.remote.webhook.Receiver;
import org.steelworks.ops.run.report.RunRecord;
import org.steelworks.ops.testkit.TinyModel;
import org.steelworks.ops.workflow.train.RecipeSteps;

class FinetuneSystemTest {
    @TempDir
    Path folder;

    /** Runs a command with {@code --notify}, and asserts that it reports one success. */
    private static CliRun runNotifying(Object... arguments) throws IOException {
        try (Receiver receiver = new Receiver()) {
            List<Object> command = new ArrayList<>(List.of(arguments));
            command.add("--notify=" + receiver.url());
            CliRun run = CliRun.of(command.toArray());
            assertThat(receiver.events("job_ended"))
                    .as(run.err())
                    .extracting(event -> event.at("/job/state").asText())
                    .containsExactly("succeeded");
            return run;
        }
    }

    @Test
    void shouldImproveAModelOnATableWithUnusualColumnsAndResume() throws IOException {
        Path data = SampleData.OTHER_COLUMNS.writeTraining(folder, 60);
        Path model = TinyModel.write(folder.resolve("start"));
        Path out = folder.resolve("out");

        CliRun first = runNotifying("finetune", model, "--data", data, "--out", out);

        assertThat(first.exitCode()).as(first.err()).isZero();
        assertThat(first.err()).contains("used remark as prompt", "51 to train on and 9 held out");
        assertThat(first.out())
                .contains(
                        "exact matches",
                        "% of 9",
                        "  after:",
                        "constrained to 2 classes",
                        "Baseline: 100.0 %",
                        "steel chat " + out.resolve("model") + " --classes");
        JsonNode summary =
                new ObjectMapper().readTree(out.resolve("summary.json").toFile());
        assertThat(summary.path("loss_after").asDouble())
                .isPositive()
                .isLessThan(summary.path("loss_before").asDouble() / 2);
        assertThat(out.resolve("model/model.safetensors")).exists();
        assertThat(summary.path("answers").findValuesAsText("before"))
                .hasSize(9)
                .isSubsetOf("good", "bad");
        CliRun eval = CliRun.of(
                "eval",
                "--model=" + out.resolve("model"),
                "--tasks=examples",
                "--classes",
                "--data=" + out.resolve("split/held-out.jsonl"),
                "--out=" + out.resolve("scores"));
        assertThat(eval.err().lines())
                .anyMatch(line -> line.startsWith("Accuracy:") && first.out().contains(line));
        assertThat(CliRun.of("data", "show", out.resolve("recipe.yaml")).out()).contains("60 of 60 rows used");

        assertThat(CliRun.of("finetune", model, "--data", data, "--out", out).err())
                .contains("add --resume");
        assertThat(CliRun.of("finetune", model, "--data", data, "--out", out, "--resume", "--lora")
                        .err())
                .contains("other options");
        assertThat(CliRun.of("finetune", model, "--data", data, "--out", out, "--resume")
                        .out())
                .isEqualTo(first.out());
    }

    /** The held-out answers have other letters than the trained ones, so their loss rises as training goes on. */
    @Test
    void shouldKeepAndExportTheBestStepOnTheUsersValidationData() throws IOException {
        Path own =
                Files.writeString(folder.resolve("own.csv"), "question,answer\nBox 1,XYZXYZXYZXYZ\nBox 2,QWQWQWQWQW\n");
        Path out = folder.resolve("out");

        CliRun run = CliRun.of(
                "finetune",
                TinyModel.write(folder.resolve("start")),
                "--data",
                SampleData.QUESTIONS.writeTraining(folder, 60),
                "--validation",
                own,
                "--out",
                out,
                "--set=train.steps=40");

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(run.err()).contains("60 to train on and 2 held out");
        Map<Long, Double> losses =
                RunRecord.read(out.resolve("run")).validationLosses().tailMap(1L);
        long best =
                Collections.min(losses.entrySet(), Map.Entry.comparingByValue()).getKey();
        assertThat(best).isLessThan(40);
        assertThat(run.out()).contains(out.resolve("run@" + best).toString());
        assertThat(new CheckpointCatalog(new DirectoryStore(out.resolve("run/checkpoints"))).publishedSteps())
                .containsExactly(best, 40L);
        CliRun.of("export", out.resolve("run@" + best), "--out", folder.resolve("best"));
        assertThat(out.resolve("model/model.safetensors"))
                .hasSameBinaryContentAs(folder.resolve("best/model.safetensors"));
        assertThat(new OutputFolder(out).timePlan()).doesNotExist();
    }

    /** The run is resumed with far too many steps. It has ample time in the first case, and none in the second. */
    @ParameterizedTest
    @CsvSource({"1000, steps fit the time", "-1000, the time is up"})
    @Tag("long")
    void shouldReproduceARunWhoseStepsWereCorrected(double startSeconds, String message) throws IOException {
        OutputFolder out = new OutputFolder(folder.resolve("out"));
        List<Object> command = new ArrayList<>(List.of(
                "finetune",
                TinyModel.write(folder.resolve("start")),
                "--data",
                SampleData.QUESTIONS.writeTraining(folder, 400),
                "--out",
                out.dir(),
                "--minutes=1",
                "--resume"));
        // An occupied port ends the command after planning.
        try (ServerSocket occupied = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            command.add("--port=" + occupied.getLocalPort());
            assertThat(CliRun.of(command.toArray()).exitCode()).isNotZero();
            command.remove(command.size() - 1);
        }
        new RecipeSteps(out.recipe(), out.run()).change(1_000_000, 1_000_000);
        new ObjectMapper().writeValue(out.timePlan().toFile(), new TimePlan(0, startSeconds, 1, -startSeconds, 1));

        CliRun resumed = runNotifying(command.toArray());

        assertThat(resumed.exitCode()).as(resumed.err()).isZero();
        assertThat(resumed.err()).contains(message);
        RunRecord history = RunRecord.read(out.run());
        assertThat(history.validationLosses()).containsKey(history.steps());
        Path again = folder.resolve("again");
        assertThat(runNotifying("train", out.recipe(), "--dir", again).exitCode())
                .isZero();
        assertThat(CliRun.of("checkpoint", "hash", again).out())
                .contains("sha256")
                .isEqualTo(CliRun.of("checkpoint", "hash", out.run()).out());
    }
}
