package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.assertj.core.data.Percentage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.SparseModel;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.testkit.TinyModel;

/**
 * Tests CLI commands with the CUDA build of libtorch on two emulated GPUs. {@code gpu-actors/src/test/cuda/README.md}
 * describes the files of the emulator (the CUDA stand-in).
 */
@Tag("cuda")
@Tag("stand-in")
class CudaCommandsSystemTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    /** A generous timeout that only a hung command reaches. */
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    // Values of cudaError_t.
    private static final int OUT_OF_MEMORY = 2;
    private static final int NO_DEVICE = 100;
    private static final int ECC = 214;
    /** More kernel launches than the self-test makes, so the GPU fails during training. */
    private static final int LAUNCHES_BEFORE_FAULT = 5_000;

    @TempDir
    private Path folder;

    private final Map<String, String> environment = new HashMap<>();
    private final List<Process> processes = new ArrayList<>();

    @AfterEach
    void stop() throws InterruptedException {
        for (Process process : processes) {
            SteelProcess.kill(process);
        }
    }

    @Test
    void pretrainingUsesTheGpuDefaultsAndFlashAttention() throws Exception {
        Path recipe = TinyRun.write(folder, 10);
        Files.writeString(recipe, Files.readString(recipe).replace(", replicas: all", ""));

        Process node = train(recipe, "--workers", 2);
        await("two workers with 8 threads")
                .atMost(TIMEOUT)
                .failFast(() -> assertThat(node.isAlive()).as(output()).isTrue())
                // A process may end while it is read.
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> countDescendantsWith(node, "OMP_NUM_THREADS=8") == 2);
        assertSucceeds(node);

        assertThat(Files.readString(folder.resolve("run/recipe.resolved.yaml")))
                .contains("replicas: 2", "threads_per_worker: 8");
        assertThat(Files.readString(folder.resolve("run/ledger.jsonl")) + readManifest())
                .containsPattern("\"cuda.self_test\" ?: ?\"[0-9a-f]{32}\"")
                .containsPattern("\"head.chunk_rows\" ?: ?\"8192\"")
                .containsPattern("\"kernels.set\" ?: ?\"fused\"")
                .doesNotContain("\"threads\"");
        assertThat(run().steps()).isEqualTo(10);
        assertThat(processesThatLaunched("flash_bwd")).isEqualTo(2);
    }

    /** The backward pass of a mixture begins with a product. libtorch would run it on a new thread, and warn. */
    @Test
    void autogradFindsTheWorkersCudaContext() throws Exception {
        Path recipe = TinyRun.write(folder, 3);
        Path config = folder.resolve("config.json");
        Files.writeString(
                config, Files.readString(config).replace("\"FFN_type\": \"raw\"", "\"FFN_type\": \"softmoe_v3\""));

        assertSucceeds(train(recipe, "--workers", 1, "--threads", 1));

        assertThat(folder.resolve("run/node/logs/worker-0.log")).content().doesNotContain("CUDA context");
    }

    @Test
    void planTimesPackedExamplesOfTheGeneralBlock() throws Exception {
        SparseModel.write(folder.resolve("model"), """
                {"model_type": "lfm2", "vocab_size": 512, "hidden_size": 64, "block_ff_dim": 64, "num_hidden_layers": 2,
                 "num_attention_heads": 2, "num_key_value_heads": 2, "full_attn_idxs": [1]}
                """);
        Files.writeString(folder.resolve("rows.jsonl"), "{\"prompt\": \"1+1\", \"answer\": \"2\"}\n".repeat(40));
        Path recipe = Files.writeString(folder.resolve("recipe.yaml"), """
                kind: sft
                model: {init: model}
                data: {train: [{path: rows.jsonl}], template: plain, sequence_length: 32, packing: apart}
                train: {device: cuda, precision: bf16-mixed, kernels: stock, global_batch: 2, micro_batch: 2}
                """);

        assertSucceeds(start("plan", recipe, "--json"));

        assertThat(output()).contains("tokens_per_second");
        assertThat(processesThatLaunched("flash_bwd")).isEqualTo(1);
    }

    @Test
    void dpoReferenceModelRunsOnTheGpuByDefault() throws Exception {
        TinyModel.write(folder.resolve("model"));
        Files.writeString(
                folder.resolve("rows.jsonl"),
                "{\"prompt\": \"1+1\", \"chosen\": \"2\", \"rejected\": \"three\"}\n".repeat(20));
        Path recipe = Files.writeString(folder.resolve("recipe.yaml"), """
                kind: dpo
                model: {init: model}
                data: {train: [{path: rows.jsonl}]}
                train: {steps: 3, global_batch: 2, micro_batch: 1, schedule: {warmup_steps: 1}}
                """);

        assertSucceeds(train(recipe, "--workers", 1, "--threads", 1));

        assertThat(run().steps()).isEqualTo(3);
        assertThat(processesThatLaunched("flash_fwd"))
                .as("the worker and the reference process")
                .isEqualTo(2);
    }

    @Test
    void evalAndAnEvaluationJobRunOnTheGpu() throws Exception {
        Path model = TinyModel.write(folder.resolve("model"));
        Files.writeString(folder.resolve("text.jsonl"), "{\"text\": \"a few words of text\"}\n".repeat(10));
        Path data = folder.resolve("exam");
        CliRun packed = CliRun.of(
                "pack",
                "--in",
                folder.resolve("text.jsonl"),
                "--tokenizer",
                model,
                "--block",
                17,
                "--out",
                data.resolve("ppl"));
        assertThat(packed.exitCode()).as(packed.err()).isZero();

        assertSucceeds(start(
                "eval",
                "--model",
                model,
                "--tasks=ppl",
                "--limit=2",
                "--data",
                data,
                "--out",
                folder.resolve("scores"),
                "--device=cuda",
                "--precision=bf16-mixed"));
        assertThat(processesThatLaunched("flash_fwd")).isEqualTo(1);

        Path recipe = Files.writeString(folder.resolve("eval.yaml"), """
                kind: eval
                eval: {model: model, tasks: [ppl], data: exam, limit: 2, device: cuda}
                cluster: {workers: {min: 1, max: 1}}
                """);
        Process node = start("up", "--dir", folder.resolve("cluster"), "--workers", 1, "--port", 0, "--no-save");
        String url = awaitOutput(node, "Cluster +(http\\S+)");
        CliRun job = CliRun.of(
                "submit", recipe, "--cluster", url, "--token-file", awaitOutput(node, "Token +(\\S+)"), "--follow");
        assertThat(job.exitCode()).as(job.err() + output()).isZero();
        assertThat(processesThatLaunched("fmha_cutlassF"))
                .as("the job's process, and not the one that writes the results")
                .isEqualTo(1);
    }

    @Test
    void serverSurvivesCudaOomButExitsOnOtherCudaErrors() throws Exception {
        Path model = TinyModel.write(folder.resolve("model"));
        Process server = start("serve", model, "--port", 0, "--device", "cuda", "--precision", "bf16-mixed");
        String url = awaitOutput(server, "API +(http\\S+)");
        HttpRequest request = HttpRequest.newBuilder(URI.create(url + "/completions"))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(
                        "{\"model\": \"model\", \"prompt\": \"hello\", \"max_tokens\": 3}"))
                .build();
        HttpClient client = HttpClient.newHttpClient();

        assertThat(client.send(request, HttpResponse.BodyHandlers.discarding()).statusCode())
                .isEqualTo(200);
        assertThat(processesThatLaunched("flash_fwd")).isEqualTo(1);

        Path faultFile = injectCudaError(0, OUT_OF_MEMORY, 0);
        assertThat(client.send(request, HttpResponse.BodyHandlers.discarding()).statusCode())
                .isEqualTo(500);
        Files.delete(faultFile);
        assertThat(client.send(request, HttpResponse.BodyHandlers.discarding()).statusCode())
                .isEqualTo(200);

        injectCudaError(0, ECC, 0);
        var _ = client.sendAsync(request, HttpResponse.BodyHandlers.discarding());
        assertThat(assertFails(server))
                .contains("the server stops, because the GPU failed (CUDA error: uncorrectable ECC");
    }

    @Test
    void theSelfTestRefusesAGpuThatComputesZeros() throws Exception {
        environment.put("STAND_IN_MODE", "count");

        assertThat(assertFails(train(TinyRun.write(folder, 10), "--workers", 1, "--threads", 1)))
                .contains("the GPU failed its self-test", "differs from the CPU's by 100.0 %", "steel doctor --gpu");
        assertThat(run().steps()).isZero();
    }

    @Test
    void cudaBuildWithoutAGpuReportsTheDriverError() throws Exception {
        environment.put("CUDA_VISIBLE_DEVICES", "");

        assertThat(assertFails(train(TinyRun.write(folder, 10))))
                .contains("no CUDA-capable device is detected (error 100)")
                .doesNotContain("CPU-only");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                ECC + " | GPU 1 failed: CUDA error: .*the GPU is retired",
                OUT_OF_MEMORY + " | GPU 1 failed: CUDA.* out of memory.*train.micro_batch",
                NO_DEVICE + " | this process sees no NVIDIA device"
            })
    void theRunContinuesWithoutAGpuThatFails(int error, String reason) throws Exception {
        injectCudaError(1, error, LAUNCHES_BEFORE_FAULT);
        Process node = train(TinyRun.write(folder, TinyRun.ENDLESS), "--workers", 2, "--threads", 1);
        await().atMost(TIMEOUT).until(() -> !node.isAlive() || events().contains("GPU 1 failed"));
        if (error == NO_DEVICE) {
            injectCudaError(1, error, 0);
        }

        await().atMost(TIMEOUT).until(() -> !node.isAlive() || events().contains("the worker was refused"));
        assertThat(events()).as(output()).containsPattern("the worker was refused: .*" + reason);
        long steps = run().steps();
        await().atMost(TIMEOUT).until(() -> !node.isAlive() || run().steps() > steps + 20);
        assertThat(node.isAlive()).as(output()).isTrue();
    }

    @Test
    void doctorTestsEveryFamilyAndWritesAReport() throws Exception {
        // The throughput benchmark is too slow on a CPU, so the emulator only counts kernel launches.
        // CudaValuesSystemTest checks numerical results.
        environment.put("STAND_IN_MODE", "count");
        Path file = folder.resolve("report.json");

        String output = assertFails(start("doctor", "--gpu", "--report", file));

        assertThat(output).contains("Stand-in, 80", "the driver locks memory", "tokens/s", "bf16-mixed, qwen3: ");
        JsonNode report = JSON.readTree(file.toFile());
        assertThat(report.path("self_test")).hasSize(32).allSatisfy(test -> {
            assertThat(test.path("repeatable").asBoolean()).as("%s", test).isTrue();
            assertThat(test.path("difference").asDouble())
                    .as("relative error of an all-zero result")
                    .isEqualTo(1);
        });
        assertThat(report.path("pinning_bytes_per_second").asDouble()).isPositive();
        assertThat(report.at("/speed/micro_batch").asInt()).isEqualTo(8);
        assertThat(report.at("/device/cuda.device").asText()).isEqualTo("Stand-in");
        assertWorkOfAStep(report.at("/speed/step/parts"));
        assertThat(report.at("/fused/self_test")).hasSize(26).noneMatch(test -> test.has("error"));
        assertThat(report.at("/fused/known_answers/failure").asText()).contains("the kernel add does not give");
        assertThat(report.path("fine_tuning")).hasSize(8).noneMatch(test -> test.has("error"));
        assertThat(report.at("/fused/fine_tuning")).hasSize(4).noneMatch(test -> test.has("error"));
        assertThat(report.at("/fused/nf4_kernel/tested").asBoolean()).isTrue();
        assertThat(output).contains("fused, the kernel for NF4: ");
        assertThat(report.at("/real_micro_batch/passed").asBoolean())
                .as("zeros repeat")
                .isTrue();
        assertThat(report.at("/fused/speed/step/parts/head_products/flops"))
                .isEqualTo(report.at("/speed/step/parts/head_products/flops"));
        assertThat(output).contains("stock kernels, bf16-mixed, 8 x 2048", "fused kernels, bf16-mixed, 8 x 2048");
        assertThat(output).containsPattern("attention, backward +[0-9.]+ s +43.3 TFLOP at +[0-9.]+ TFLOP/s");
    }

    @Test
    void doctorWaitsForASmallGpuAndScalesItsTimesToAWholeStep() throws Exception {
        environment.putAll(Map.of("STAND_IN_MODE", "count", "STAND_IN_CARD", "t4", "STAND_IN_PRODUCT_US", "500"));
        Path file = folder.resolve("report.json");

        assertFails(start("doctor", "--gpu", "--report", file));

        JsonNode speed = JSON.readTree(file.toFile()).path("speed");
        int rows = speed.path("micro_batch").asInt();
        assertThat(rows).as(output()).isBetween(1, 4);
        JsonNode parts = speed.at("/step/parts");
        assertWorkOfAStep(parts);
        // Only a clock that waits for the device sees the time of its products. A busy machine can only add to it.
        // A layer has 9 products and a chunk of the head has one, and each has two more in the backward pass.
        double secondsPerProduct = 64.0 / rows * 500e-6;
        assertThat(parts.at("/layer_products/seconds").asDouble())
                .isGreaterThanOrEqualTo(18 * 9 * 3 * secondsPerProduct);
        assertThat(parts.at("/head_products/seconds").asDouble()).isGreaterThanOrEqualTo(3 * secondsPerProduct);
    }

    /** The expected amounts have three digits, hence the tolerance. */
    private static void assertWorkOfAStep(JsonNode parts) {
        Percentage rounding = withinPercentage(0.5);
        assertThat(parts)
                .hasSize(11)
                .allSatisfy(
                        part -> assertThat(part.path("seconds").asDouble(-1)).isNotNegative());
        assertThat(parts.at("/layer_products/flops").asDouble()
                        + parts.at("/head_products/flops").asDouble())
                .as("eight times what the stand-in counts in the cuBLAS calls of a real micro-batch")
                .isCloseTo(8 * 49.6e12, rounding);
        assertThat(parts.at("/attention_forward/flops").asDouble())
                .as("FlashAttention's count for causal attention")
                .isEqualTo(64 * 18 * (4.0 * 2048 * 2048 * 32 * 56 / 2));
        JsonNode copy = parts.path("copy_down");
        assertThat(copy.path("bytes").asDouble()).as("a gradient in bf16").isCloseTo(2 * 1.12e9, rounding);
        assertThat(copy.path("bytes_per_second").asDouble()
                        * copy.path("seconds").asDouble())
                .isCloseTo(2 * 1.12e9, rounding);
    }

    private Path injectCudaError(int gpu, int error, int afterLaunches) throws IOException {
        return Files.writeString(folder.resolve("fault-" + gpu), error + " " + afterLaunches);
    }

    private long processesThatLaunched(String kernel) throws IOException {
        long processes = 0;
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.toList()) {
                boolean isLog = file.getFileName().toString().startsWith("kernels-");
                processes += isLog && Files.readString(file).contains(kernel) ? 1 : 0;
            }
        }
        return processes;
    }

    private String readManifest() throws IOException {
        try (Stream<Path> files = Files.walk(folder.resolve("run/checkpoints"))) {
            return Files.readString(files.filter(file -> file.endsWith("manifest.json"))
                    .findFirst()
                    .orElseThrow());
        }
    }

    private TrainedRun run() {
        return new TrainedRun(folder.resolve("run"));
    }

    private String events() throws IOException {
        Path file = folder.resolve("run/events.jsonl");
        return Files.exists(file) ? Files.readString(file) : "";
    }

    private Process train(Path recipe, Object... extraArguments) throws IOException {
        List<Object> arguments = new ArrayList<>(List.of("train", recipe, "--dir", run().dir()));
        arguments.addAll(List.of("--set", "train.device=cuda", "--set", "train.precision=bf16-mixed"));
        arguments.addAll(List.of(extraArguments));
        return start(arguments.toArray());
    }

    private Process start(Object... arguments) throws IOException {
        ProcessBuilder builder = SteelProcess.builder(List.of("-XX:+UseSerialGC"), List.of(arguments))
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("said").toFile());
        builder.environment().put("STAND_IN_FOLDER", folder.toString());
        builder.environment().putAll(environment);
        Process process = builder.start();
        processes.add(process);
        return process;
    }

    private String output() throws IOException {
        return Files.readString(folder.resolve("said"));
    }

    /** Waits until a running command prints a matching line, and returns the first capture group. */
    private String awaitOutput(Process process, String pattern) throws IOException {
        Pattern line = Pattern.compile(pattern + "\n");
        await().atMost(TIMEOUT)
                .until(() -> !process.isAlive() || line.matcher(output()).find());
        Matcher matcher = line.matcher(output());
        assertThat(matcher.find()).as(output()).isTrue();
        return matcher.group(1);
    }

    private static int countDescendantsWith(Process process, String variable) throws IOException {
        int count = 0;
        for (ProcessHandle child : process.descendants().toList()) {
            String variables = Files.readString(Path.of("/proc/" + child.pid() + "/environ"));
            count += List.of(variables.split("\0", -1)).contains(variable) ? 1 : 0;
        }
        return count;
    }

    private void assertSucceeds(Process process) throws Exception {
        awaitExit(process, 0);
    }

    private String assertFails(Process process) throws Exception {
        awaitExit(process, 1);
        return output();
    }

    private void awaitExit(Process process, int exitCode) throws Exception {
        assertThat(process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .as(output())
                .isTrue();
        assertThat(process.exitValue()).as(output()).isEqualTo(exitCode);
    }
}
