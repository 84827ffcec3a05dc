package org.steelworks.ops.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.ops.cli.console.CommandFailure;

/**
 * Tests bit-exact recovery with real processes and a mixture of two shard sets. The node and workers are killed, and
 * the run must match a fault-free one.
 */
@Timeout(300)
class TrainSystemTest {
    private static final int STEPS = 60;
    private static final int VOCAB_SIZE = 61;
    private static final int BLOCK_TOKENS = 13;
    private static final int BLOCKS = 160;
    private static final int SMALL_SET_BLOCKS = 30;

    private static Path folder;

    @BeforeAll
    static void trainReferenceRun(@TempDir Path dir) throws Exception {
        folder = dir;
        writeRecipe();
        trainToCompletion("calm", 1);
    }

    @Test
    void shouldCheckpointOnSigintAndResumeBitExactly() throws Exception {
        Process node = startTraining("interrupted", 2);
        try {
            awaitStep(STEPS / 12, "interrupted");
            List<String> kill = new ArrayList<>(List.of("kill", "-INT", Long.toString(node.pid())));
            node.descendants().map(worker -> Long.toString(worker.pid())).forEach(kill::add);
            assertThat(new ProcessBuilder(kill).start().waitFor()).isZero();
            assertThat(node.waitFor(60, TimeUnit.SECONDS)).isTrue();
        } finally {
            node.destroyForcibly();
        }

        assertThat(node.exitValue()).isEqualTo(CommandFailure.INTERRUPTED);
        long savedStep = trainedRun("interrupted").steps();
        assertThat(savedStep).isLessThan(STEPS);
        assertThat(folder.resolve("interrupted/checkpoints/step-%08d".formatted(savedStep)))
                .exists();
        trainToCompletion("interrupted", 2, "--resume", "--set", "checkpoint.every_minutes=0.001");
        assertMatchesReference("interrupted");
        assertThat(checkpointSteps("interrupted"))
                .as("timed checkpoints")
                .anyMatch(step -> step > savedStep && step % 20 != 0);
        assertThat(folder.resolve("interrupted/checkpoints/step-00000040"))
                .as("one of the two retained checkpoints")
                .exists();
    }

    /** The node and all its workers are killed. */
    @Test
    void shouldResumeAMovedRunWithMoreWorkersAfterAKill() throws Exception {
        killAt(STEPS / 2, "before", 2);
        Files.move(folder.resolve("before"), folder.resolve("moved"));

        CliRun refused = run(
                "moved",
                2,
                "--resume",
                "--threads",
                "2",
                "--set",
                "train.optimizer.lr=2.0e-3",
                "--set",
                "data.train=[{path: shards}, {path: more, weight: 2}]");
        assertThat(refused.exitCode())
                .as("resuming with different hyperparameters is rejected")
                .isEqualTo(CommandFailure.USAGE);
        assertThat(refused.err())
                .contains("data.train is [weight 1.0, weight 2.0], the run has [weight 1.5, weight 1.0]")
                .contains("train.optimizer.lr is 0.002, the run has 0.001")
                .contains("cluster.threads_per_worker is 2, the run has 1");
        trainToCompletion("moved", 3, "--resume");

        assertMatchesReference("moved");
        assertThat(folder.resolve("before")).doesNotExist();
        assertThat(Files.readAllLines(folder.resolve("moved/metrics.jsonl")))
                .last()
                .asString()
                .contains("\"workers\":3");
    }

    private static List<Long> checkpointSteps(String run) throws IOException {
        List<Long> steps = new ArrayList<>();
        for (String line : Files.readAllLines(folder.resolve(run).resolve("events.jsonl"))) {
            JsonNode event = new ObjectMapper().readTree(line);
            if (event.path("type").asText().equals("checkpoint")) {
                steps.add(event.path("step").asLong());
            }
        }
        return steps;
    }

    private static void killAt(long step, String run, int workers) throws Exception {
        Process node = startTraining(run, workers);
        try {
            awaitStep(step, run);
            SteelProcess.kill(node);
        } finally {
            node.destroyForcibly();
        }
        assertThat(trainedRun(run).steps()).isLessThan(STEPS);
    }

    private static void awaitStep(long step, String run) {
        Awaitility.await("step " + step)
                .atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(50))
                .until(() -> trainedRun(run).steps() >= step);
    }

    private static TrainedRun trainedRun(String run) {
        return new TrainedRun(folder.resolve(run));
    }

    private static void assertMatchesReference(String run) throws IOException {
        trainedRun(run).assertSameAs(trainedRun("calm"), STEPS);
    }

    /** Trains in a process that can be killed. */
    private static Process startTraining(String run, int workers) throws IOException {
        return SteelProcess.start(
                folder.resolve(run + ".log"), List.of("-XX:+UseSerialGC", "-Xmx512m"), arguments(run, workers));
    }

    private static void trainToCompletion(String run, int workers, String... extraArguments) {
        CliRun trained = run(run, workers, extraArguments);
        assertThat(trained.exitCode()).as(trained.err()).isZero();
    }

    private static CliRun run(String run, int workers, String... extraArguments) {
        return CliRun.of(arguments(run, workers, extraArguments).toArray());
    }

    private static List<Object> arguments(String run, int workers, String... extraArguments) {
        List<Object> arguments = new ArrayList<>(
                List.of("train", folder.resolve("recipe.yaml"), "--dir", folder.resolve(run), "--workers", workers));
        arguments.addAll(List.of(extraArguments));
        return arguments;
    }

    private static void writeRecipe() throws IOException {
        ModelSpec model = ModelSpec.builder()
                .vocabSize(VOCAB_SIZE)
                .hiddenSize(16)
                .layers(2)
                .maxPositions(64)
                .heads(4, 2)
                .feedForward(FeedForwardSpec.swiGlu(24))
                .build();
        Files.writeString(
                folder.resolve("config.json"), ModelConfigReader.write(model).toString());
        writeShard("shards", BLOCKS, 7919);
        writeShard("more", SMALL_SET_BLOCKS, 104_729);
        Files.writeString(
                folder.resolve("recipe.yaml"),
                """
                kind: pretrain
                model: {config: config.json}
                data:
                  train: [{path: shards, weight: 1.5}, {path: more, weight: 1}]
                  sequence_length: %d
                train:
                  steps: %d
                  global_batch: 8
                  micro_batch: 1
                  accumulate: 2
                  optimizer: {name: adamw, lr: 1.0e-3, grad_clip: 1.0}
                  schedule: {name: cosine, warmup_steps: 5}
                  precision: fp32
                  seed: 11
                  ignore_index: 60
                checkpoint: {every_steps: 20, keep: 2}
                """
                        .formatted(BLOCK_TOKENS - 1, STEPS),
                StandardCharsets.UTF_8);
    }

    /** Writes a shard in Steel-LLM's format: magic, version 1, type code 4 (int32), token count, tokens. */
    private static void writeShard(String set, int blocks, long factor) throws IOException {
        int tokens = BLOCK_TOKENS * blocks;
        ByteBuffer bytes = ByteBuffer.allocate(24 + 4 * tokens).order(ByteOrder.LITTLE_ENDIAN);
        bytes.put("LITPKDS".getBytes(StandardCharsets.US_ASCII))
                .putLong(1)
                .put((byte) 4)
                .putLong(tokens);
        for (int i = 0; i < tokens; i++) {
            bytes.putInt((int) Math.floorMod(i * factor ^ (i / 7), VOCAB_SIZE - 1));
        }
        Files.createDirectories(folder.resolve(set));
        Files.write(folder.resolve(set).resolve("s_process0_0000000000.bin"), bytes.array());
    }
}
