package org.steelworks.ops.cli.finetune;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.testkit.TinyModel;

/** Trains adapters on a base in 4 bits. The short forms are {@code LoraGoldenTest} and {@code QloraCommandsTest}. */
@Tag("long")
@Timeout(600)
class QloraSystemTest {
    @TempDir
    private Path folder;

    private Path base;

    @BeforeEach
    void writeModel() throws IOException {
        base = TinyModel.write(folder.resolve("base"));
    }

    private Path writeRows(String row) throws IOException {
        return Files.write(
                folder.resolve("rows.jsonl"),
                IntStream.range(0, 40).mapToObj(row::formatted).toList());
    }

    private Path recipe(String kind, String section, int steps) throws IOException {
        return Files.writeString(
                folder.resolve("recipe.yaml"),
                """
                kind: %s
                model: {init: base}
                lora: {rank: 2, base: nf4}
                data: {train: [{path: rows.jsonl}], template: plain}
                train: {steps: %d, global_batch: 3, micro_batch: 1, precision: fp32, optimizer: {lr: 1.0e-3}}
                %s
                """
                        .formatted(kind, steps, section));
    }

    @Test
    void shouldFineTuneAndAnswerWithTheSameBase() throws IOException {
        Path rows = writeRows("{\"prompt\": \"%1$d+1\", \"answer\": \"More than %1$d\"}");
        Path out = folder.resolve("out");

        CliRun run = CliRun.of("finetune", base, "--qlora", "--data", rows, "--out", out, "--set=train.steps=30");

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(run.err() + run.out()).contains("QLoRA of rank 16");
        JsonNode summary = Steel.JSON.readTree(out.resolve("summary.json").toFile());
        assertThat(summary.path("loss_after").asDouble())
                .isLessThan(summary.path("loss_before").asDouble() - 1);
        assertThat(Steel.ok("checkpoint", "inspect", out.resolve("run"))).contains("lora.base", "nf4");
        assertThat(answer(out.resolve("run"))).isEqualTo(answer(out.resolve("model")));
        assertThat(Steel.ok("ledger", "verify", out.resolve("run"))).contains("repeat the ledger");
        assertThat(Steel.expectFailure(
                        "train",
                        out.resolve("recipe.yaml"),
                        "--dir",
                        out.resolve("run"),
                        "--resume",
                        "--set=lora.base=unquantized"))
                .contains("lora.base");
    }

    private static String answer(Path model) {
        return Steel.ok("generate", "--model", model, "--prompt=7+1", "--max-new-tokens=8", "--greedy");
    }

    /** Before the first update, the policy equals its reference. Otherwise the loss would not be ln 2. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldTakeTheQuantizedBaseAsTheReferenceOfDpo(boolean precomputed) throws IOException {
        writeRows("{\"prompt\": \"%d+1\", \"chosen\": \"More\", \"rejected\": \"Less\"}");
        Path run = folder.resolve("run");

        Steel.ok("train", recipe("dpo", "dpo: {keep_reference: " + precomputed + "}", 1), "--dir", run, "--workers=1");

        // The tolerance covers fp32 sums of a few log-probabilities.
        assertThat(Steel.metric(run, 1, "loss")).isCloseTo(Math.log(2), within(1e-5));
    }

    @Test
    void shouldEndGrpoWithOneHashAfterAKill() throws Exception {
        int steps = 30;
        writeRows("{\"prompt\": \"%d+1\"}");
        Files.writeString(
                folder.resolve("reward.sh"), "while read -r line; do printf %s \"$line\" | cksum | cut -c 3; done\n");
        Path recipe = recipe(
                "grpo",
                "grpo: {completions: 3, prompt_tokens: 32, new_tokens: 4, reward: {command: [sh, reward.sh]}}",
                steps);

        TrainedRun alone = TrainedRun.reference(recipe, folder.resolve("run"), steps);

        assertThat(Steel.metric(alone.dir(), 1, "kl")).isZero();
        alone.assertThreeWorkersWithAKillRepeat(recipe, folder.resolve("killed"), steps);
    }
}
