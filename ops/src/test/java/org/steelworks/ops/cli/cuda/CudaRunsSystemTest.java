package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.node.wiring.LocalNode;
import org.steelworks.ops.run.episode.LoopbackEnvironment;
import org.steelworks.ops.testkit.TinyModel;
import org.steelworks.ops.testkit.TinyWrapper;

/** Tests that end-to-end runs on GPUs match the same runs on the CPU. All runs share one node. */
@Tag("cuda")
class CudaRunsSystemTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    /** A generous timeout that only a hung run reaches. */
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    /** The steps that are compared with the CPU. Later ones amplify the rounding errors further. */
    private static final int COMPARED_STEPS = 12;
    /** A real card would finish so few steps before a kill arrives. */
    private static final int STEPS = CardTests.isOnCard() ? 40 : COMPARED_STEPS;
    /** A different summation order changes a value by about 1e-7, and each update propagates the difference. */
    private static final double FP32_TOLERANCE = 1e-5;
    /** The two devices round to bf16 at different places, by up to 0.4 % each time. */
    private static final double BF16_TOLERANCE = 0.015;
    /** A step's entropy is a mean over 24 sampled tokens, and differs by about 1 % between samples. */
    private static final double SAMPLING_TOLERANCE = 0.05;

    private static final AtomicInteger KILLS = new AtomicInteger();

    private static Path folder;
    private static LocalNode node;

    private record Job(String id, TrainedRun run) {}

    @BeforeAll
    static void start(@TempDir Path temporary) throws Exception {
        folder = temporary;
        TinyModel.write(folder.resolve("model"));
        TinyRun.write(folder, STEPS);
        writeRows("sft", "{\"instruction\": \"%d squared\", \"output\": \"%d\"}");
        writeRows("dpo", "{\"prompt\": \"%d squared\", \"chosen\": \"%d\", \"rejected\": \"many\"}");
        writeRows("grpo", "{\"prompt\": \"%d squared\", \"answer\": \"%d\"}");
        // A random model never answers correctly, so the reward is a checksum.
        Files.writeString(
                folder.resolve("reward.sh"), "while read -r line; do printf %s \"$line\" | cksum | cut -c 3; done\n");
        node = LocalNode.start(new LocalNode.Options(folder.resolve("node"), 2, 1, 0, Map.of()));
    }

    @AfterAll
    static void stop() throws Exception {
        node.close();
    }

    @ParameterizedTest(name = "LoRA rank {0}, {1}, sums in {2}, kill: {3}")
    @CsvSource({"0, bf16-mixed, bf16, true", "4, fp32, fp32, false"})
    void pretrainingMatchesTheCpu(int loraRank, String precision, String reduceDtype, boolean kill) throws IOException {
        assertGpuMatchesCpu("pretrain", loraRank, precision, reduceDtype, kill);
    }

    @ParameterizedTest(name = "{0}, LoRA rank {1}, {2}, kill: {3}")
    @CsvSource({
        "sft,  0, fp32,       false",
        "sft,  4, bf16-mixed, true",
        "dpo,  0, fp32,       true",
        "dpo,  4, bf16-mixed, false",
        "grpo, 0, fp32,       false",
        "grpo, 4, fp32,       false",
        "grpo, 4, bf16-mixed, true"
    })
    void fineTuningMatchesTheCpu(String kind, int loraRank, String precision, boolean kill) throws IOException {
        assertGpuMatchesCpu(kind, loraRank, precision, "fp32", kill);
    }

    /** A run with a teacher has only the stock kernels. In fp32, both devices sample the same answers. */
    @ParameterizedTest(name = "on-policy: {0}, LoRA rank {1}, {2}")
    @CsvSource({"0, 0, bf16-mixed", "1, 4, fp32"})
    void distillationMatchesTheCpu(int onPolicy, int loraRank, String precision) throws IOException {
        Path teacher = TinyModel.write(folder.resolve("teacher-" + onPolicy));
        for (String file : List.of("config.json", "model.safetensors")) {
            Files.write(teacher.resolve(file), Files.readAllBytes(TinyModel.golden("softmoe_v1_raw/" + file)));
        }
        Path recipe = Files.writeString(
                folder.resolve("distill-" + onPolicy + ".yaml"),
                Files.readString(recipe("sft", loraRank, precision, "fp32"))
                        + "distill: {teacher: %s, beta: 0.5, on_policy: %d, new_tokens: 4}\n"
                                .formatted(teacher, onPolicy));
        Job cpu = submit(recipe, "cpu", 1);
        Job gpu = submit(recipe, "cuda", 1);

        assertFollows(awaitMetrics(gpu), awaitMetrics(cpu), "sft", precision);
        assertKillChangesNoBit(recipe, gpu);
    }

    /** Each micro-batch of GRPO generates 24 answers together. */
    @ParameterizedTest
    @CsvSource({"sft", "grpo"})
    void qloraSurvivesAKill(String kind) throws IOException {
        Path recipe = Files.writeString(
                folder.resolve(kind + "-qlora.yaml"),
                Files.readString(recipe(kind, 4, "bf16-mixed", "bf16"))
                        .replace("rank: 4", "rank: 4, base: nf4")
                        .replace(
                                "global_batch: 2\n  micro_batch: 1",
                                kind.equals("grpo")
                                        ? "global_batch: 16\n  micro_batch: 8"
                                        : "global_batch: 2\n  micro_batch: 1"));
        Job alone = submit(recipe, "cuda", 1);
        awaitMetrics(alone);

        assertKillChangesNoBit(recipe, alone);
        assertThat(steel("checkpoint", "inspect", alone.run.dir())).contains("nf4", "fused");
    }

    /** A row has several examples of uneven lengths, which each core computes together. Most exceed the window. */
    @ParameterizedTest(name = "{0}, LoRA rank {1}, {2}")
    @CsvSource({"qwen3_5_text, 4, bf16-mixed", "gemma3_text, 4, bf16-mixed", "lfm2, 0, fp32"})
    void packedExamplesOfTheGeneralBlockMatchTheCpuAndSurviveAKill(String family, int loraRank, String precision)
            throws IOException {
        String name = "packed-" + family;
        String layers = switch (family) {
            case "gemma3_text" -> "\"sliding_window\": 16, \"sliding_window_pattern\": 2, ";
            case "lfm2" -> "\"full_attn_idxs\": [1], \"block_auto_adjust_ff_dim\": false, ";
            default -> "";
        };
        TinyWrapper.writeText(
                folder.resolve(name),
                TinyWrapper.TEXT.replace("qwen3_5_text", family).replace("{", "{" + layers));
        Files.write(
                folder.resolve(name + ".jsonl"),
                IntStream.range(0, 100)
                        .mapToObj(i ->
                                "{\"prompt\": \"%d\", \"completion\": \"%s\"}".formatted(i, "7".repeat(1 + i * i % 71)))
                        .toList());
        Path recipe = Files.writeString(
                folder.resolve(name + ".yaml"),
                Files.readString(recipe("sft", loraRank, precision, "fp32"))
                        .replace("init: model", "init: " + name)
                        .replace("sft.jsonl}], sequence_length: 200", name + ".jsonl}], sequence_length: 256"));
        Job cpu = submit(recipe, "cpu", 1);
        Job gpu = submit(recipe, "cuda", 1);

        assertFollows(awaitMetrics(gpu), awaitMetrics(cpu), "sft", precision);
        assertKillChangesNoBit(recipe, gpu);
        assertThat(steel("checkpoint", "inspect", gpu.run.dir())).contains("fused");
    }

    /** Each micro-batch decodes 12 answers together. They end at different steps, so the stacked states are rebuilt. */
    @Test
    void stackedRolloutsSurviveAKill() throws IOException {
        JSON.writeValue(
                TinyWrapper.write(folder.resolve("stacked"))
                        .resolve("generation_config.json")
                        .toFile(),
                Map.of("eos_token_id", IntStream.range(128, 256).toArray()));
        Path recipe = Files.writeString(
                folder.resolve("stacked.yaml"),
                Files.readString(recipe("grpo", 4, "bf16-mixed", "bf16"))
                        .replace("init: model", "init: stacked")
                        .replace("global_batch: 2\n  micro_batch: 1", "global_batch: 8\n  micro_batch: 4"));
        Job alone = submit(recipe, "cuda", 1);
        assertThat(Arrays.stream(column(awaitMetrics(alone), "grad_norm")).max().orElseThrow())
                .isPositive();

        assertKillChangesNoBit(recipe, alone);
    }

    /** In fp32, both devices sample the same moves, and therefore get the same replies. */
    @ParameterizedTest(name = "{0}, LoRA rank {1}")
    @CsvSource({"dense, 0", "recurrent, 4"})
    void episodesMatchTheCpu(String layers, int loraRank) throws IOException {
        Path model = layers.equals("dense")
                ? TinyModel.write(folder.resolve(layers))
                : TinyWrapper.write(folder.resolve(layers));
        // A random model would never finish a turn, so a quarter of its tokens end one.
        JSON.writeValue(
                model.resolve("generation_config.json").toFile(),
                Map.of("eos_token_id", IntStream.range(128, 256).toArray()));
        try (LoopbackEnvironment game = LoopbackEnvironment.textGame()) {
            Path recipe = Files.writeString(
                    folder.resolve(layers + "-episodes.yaml"),
                    Files.readString(recipe("grpo", loraRank, "fp32", "fp32"))
                            .replace("init: model", "init: " + layers)
                            .replaceFirst(
                                    "new_tokens: .*", "new_tokens: 120, environment: {url: '" + game.url() + "'}}"));
            Job cpu = submit(recipe, "cpu", 1);
            Job gpu = submit(recipe, "cuda", 1);
            List<JsonNode> expected = awaitMetrics(cpu);
            List<JsonNode> actual = awaitMetrics(gpu);

            assertThat(column(expected, "turns")).contains(3);
            assertThat(column(actual, "turns")).containsExactly(column(expected, "turns"));
            assertThat(column(actual, "reward")).containsExactly(column(expected, "reward"));
            assertFollows(actual, expected, "grpo", "fp32");
            assertThat(steel("checkpoint", "inspect", gpu.run.dir())).contains("cuda.self_test");
        }
    }

    private static void assertKillChangesNoBit(Path recipe, Job undisturbed) throws IOException {
        Job jobWithKill = submit(recipe, "cuda", 2);
        killAWorker(jobWithKill);
        List<JsonNode> steps = awaitMetrics(jobWithKill);
        assertThat(steps.get(STEPS - 1).required("generation").asInt())
                .as("the kill came before the last step")
                .isGreaterThan(steps.get(0).required("generation").asInt());
        jobWithKill.run.assertSameAs(undisturbed.run, STEPS);
    }

    /**
     * Compares a GPU run of each set of kernels with a CPU run. With {@code kill}, a further run loses one of its two workers and must be
     * bit-identical to the fault-free GPU run.
     */
    private static void assertGpuMatchesCpu(
            String kind, int loraRank, String precision, String reduceDtype, boolean kill) throws IOException {
        Path recipe = recipe(kind, loraRank, precision, reduceDtype);
        Job cpu = submit(recipe, "cpu", 1);
        Job gpu = submit(recipe, "cuda", 1);
        Job stock = submit(
                Files.writeString(
                        Path.of(recipe + "-stock.yaml"),
                        Files.readString(recipe).replace("train:\n", "train:\n  kernels: stock\n")),
                "cuda",
                1);
        List<JsonNode> expected = awaitMetrics(cpu);
        List<List<JsonNode>> bothSets = List.of(awaitMetrics(gpu), awaitMetrics(stock));

        if (kill) {
            assertKillChangesNoBit(recipe, gpu);
        }

        assertThat(steel("checkpoint", "inspect", gpu.run.dir())).contains("cuda.self_test", "fused");
        assertThat(steel("checkpoint", "inspect", stock.run.dir())).doesNotContain("fused");
        bothSets.forEach(actual -> assertFollows(actual, expected, kind, precision));
    }

    private static void assertFollows(List<JsonNode> actual, List<JsonNode> expected, String kind, String precision) {
        if (kind.equals("grpo") && !precision.equals("fp32")) {
            // The two devices soon sample different tokens, which get other rewards.
            assertClose("entropy", actual, expected, SAMPLING_TOLERANCE);
        } else {
            double tolerance = precision.equals("fp32") ? FP32_TOLERANCE : BF16_TOLERANCE;
            assertClose("loss", actual, expected, tolerance);
            assertClose("grad_norm", actual, expected, tolerance);
        }
    }

    /** The tolerance is relative to the metric's largest value, because a loss can pass through zero. */
    private static void assertClose(String metric, List<JsonNode> actual, List<JsonNode> expected, double tolerance) {
        double scale = expected.stream()
                .limit(COMPARED_STEPS)
                .mapToDouble(step -> Math.abs(step.required(metric).asDouble()))
                .max()
                .orElseThrow();
        assertThat(scale).as(metric).isPositive();
        assertThat(column(actual, metric))
                .as(metric)
                .containsExactly(column(expected, metric), within(tolerance * scale));
    }

    private static double[] column(List<JsonNode> steps, String metric) {
        return steps.stream()
                .limit(COMPARED_STEPS)
                .mapToDouble(step -> step.required(metric).asDouble())
                .toArray();
    }

    private static void writeRows(String kind, String format) throws IOException {
        List<String> rows = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            rows.add(format.formatted(i, i * i));
        }
        Files.write(folder.resolve(kind + ".jsonl"), rows);
    }

    private static Path recipe(String kind, int loraRank, String precision, String reduceDtype) throws IOException {
        String config = kind.equals("pretrain") ? ", config: model/config.json" : "";
        String data = switch (kind) {
            case "pretrain" -> "data: {train: [{path: shards}], sequence_length: 16}";
            case "sft" -> "data: {train: [{path: sft.jsonl}], sequence_length: 200, packing: apart}";
            case "dpo" -> "data: {train: [{path: dpo.jsonl}]}";
            default -> """
                            data: {train: [{path: grpo.jsonl}]}
                            grpo: {completions: 3, prompt_tokens: 120, new_tokens: 4, reward: {command: [sh, "%s"]}}
                            """.formatted(folder.resolve("reward.sh"));
        };
        return Files.writeString(folder.resolve(kind + "-" + loraRank + "-" + precision + ".yaml"), """
                kind: %s
                model: {init: model%s}
                lora: {rank: %d}
                %s
                train:
                  steps: %d
                  global_batch: 2
                  micro_batch: 1
                  precision: %s
                  reduce_dtype: %s
                  optimizer: {lr: 1.0e-3}
                  schedule: {name: constant, warmup_steps: 1}
                cluster: {threads_per_worker: 1}
                """.formatted(
                        kind, config, loraRank, data, STEPS, precision, reduceDtype));
    }

    private static Job submit(Path recipe, String device, int workers) {
        Path dir = Path.of(recipe + "-" + device + "-" + workers);
        String id = runOnCluster(
                "submit",
                recipe,
                "--dir=" + dir,
                "--set=train.device=" + device,
                "--set=cluster.workers.min=" + workers,
                "--set=cluster.workers.max=" + workers);
        return new Job(id.strip(), new TrainedRun(dir));
    }

    /** Kills one of the two workers, alternating between calls. The run needs both, so it waits for the restart. */
    private static void killAWorker(Job job) throws IOException {
        JsonNode workers = JSON.readTree(runOnCluster("status", "--json")).required("workers");
        ProcessHandle worker = ProcessHandle.of(
                        workers.get(KILLS.getAndIncrement() % 2).required("pid").asLong())
                .orElseThrow();
        await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(5)).until(() -> job.run.steps() > 0);
        assertThat(worker.destroyForcibly()).isTrue();
    }

    /** Waits for the job's success, and returns the metrics of its steps. */
    private static List<JsonNode> awaitMetrics(Job job) throws IOException {
        JsonNode finalStatus = await().atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(500))
                .until(
                        () -> JSON.readTree(runOnCluster("job", job.id, "--json")),
                        view -> List.of("succeeded", "failed")
                                .contains(view.path("state").asText()));
        assertThat(finalStatus.path("state").asText())
                .as("%s", finalStatus.path("reason"))
                .isEqualTo("succeeded");
        List<JsonNode> steps = new ArrayList<>();
        for (String line : Files.readAllLines(job.run.dir().resolve("metrics.jsonl"))) {
            steps.add(JSON.readTree(line));
        }
        assertThat(steps).hasSize(STEPS);
        return steps;
    }

    private static String runOnCluster(Object... arguments) {
        List<Object> all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--cluster", node.url(), "--token-file", folder.resolve("node/token")));
        return steel(all.toArray());
    }

    private static String steel(Object... arguments) {
        CliRun run = CliRun.of(arguments);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.out();
    }
}
