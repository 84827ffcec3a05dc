package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.SparseModel;
import org.steelworks.ops.cli.SteelProcess;

/**
 * Tests GPU memory budgeting with an 8B-parameter model on a mock 24 GiB GPU, which tracks memory but computes nothing.
 */
@Tag("cuda")
@Tag("stand-in")
class CudaBudgetSystemTest {
    /** A generous timeout that only catches hung commands. */
    private static final Duration DEADLINE = Duration.ofMinutes(10);

    private static final String CUDA = "--device=cuda";
    private static final String BF16 = "--precision=bf16-mixed";

    @TempDir
    private Path folder;

    private final Map<String, String> environment =
            new HashMap<>(Map.of("STAND_IN_MODE", "count", "STAND_IN_CARD", "4090"));
    private Path model;
    private Process process;

    @BeforeEach
    void writeModel() throws IOException {
        model = SparseModel.write(folder.resolve("model"), SparseModel.LLAMA_8B);
    }

    @AfterEach
    void stop() throws InterruptedException {
        if (process != null) {
            SteelProcess.kill(process);
        }
    }

    @Test
    void shouldEvaluate200QuestionsWithinGpuMemory() throws Exception {
        // Half of the questions are long enough for the prefix cache, where they would take over 12 GiB.
        Path data = folder.resolve("mmlu");
        Files.write(
                Files.createDirectories(data.resolve("test")).resolve("anatomy_test.csv"),
                IntStream.range(0, 200)
                        .mapToObj(i -> i + "x".repeat(i % 2 * 1100) + "?,a,b,c,d,A")
                        .toList());

        start(
                "eval",
                "--model",
                model,
                "--tasks=mmlu",
                "--partial",
                "--style=lm-eval",
                "--few-shot=0",
                "--data",
                data,
                "--out",
                folder.resolve("scores"),
                CUDA,
                BF16);

        assertThat(awaitExit(0)).containsPattern("anatomy.*\\b200\\b");
    }

    @Test
    void shouldServe8ClientsWithLittleHostMemory() throws Exception {
        start("serve", model, "--port=0", "--slots=8", CUDA, BF16);
        await().atMost(DEADLINE).until(() -> !process.isAlive() || output().contains("/v1\n"));
        URI url = URI.create(find("API +(\\S+)", output()) + "/completions");

        String status = Files.readString(Path.of("/proc/" + process.pid() + "/status"));
        assertThat(Long.parseLong(find("VmHWM:\\s+(\\d+) kB", status)))
                .as("peak KiB of host memory")
                .isLessThan(4 << 20);

        // Each request reserves 1.1 GiB of KV cache, so they do not all fit at once. The mock's all-zero logits decode
        // to byte 0, which is the stop string.
        for (String answer :
                sendEightRequests(url, "\"max_tokens\": 8000, \"stop\": \"\\u0000\", \"temperature\": 0")) {
            assertThat(answer).contains("\"finish_reason\":\"stop\"");
        }
        for (String answer : sendEightRequests(url, "\"max_tokens\": 4, \"temperature\": 0")) {
            assertThat(answer).contains("\"completion_tokens\":4");
        }
    }

    @Test
    void shouldSuggestBf16IfFp32DoesNotFit() throws Exception {
        start("serve", model, "--port=0", CUDA);

        assertThat(awaitExit(2))
                .containsPattern(
                        "needs 30\\.\\d+ GiB of GPU memory, the GPU has 24.00 GiB: use --precision bf16-mixed");
    }

    @Test
    void shouldRejectAGpuWithoutBf16() throws Exception {
        environment.put("STAND_IN_CARD", "t4");
        start("serve", model, "--port=0", CUDA, BF16);

        assertThat(awaitExit(2)).contains("needs compute capability 8.0 or newer, and this GPU has 7.5");
    }

    @Test
    void shouldFailBeforeLoadingIfTooLittleGpuMemoryIsFree() throws Exception {
        environment.put("STAND_IN_USED_MIB", "12288");
        String expectedError = "of GPU memory, the GPU has 12.00 GiB free of 24.00 GiB: stop the other programs";
        start("generate", "--model", model, "--prompt=hello", CUDA, BF16);
        assertThat(awaitExit(1)).contains("needs 16.", expectedError);

        Files.writeString(folder.resolve("rows.jsonl"), "{\"instruction\": \"1+1\", \"output\": \"2\"}\n".repeat(20));
        Path recipe = Files.writeString(folder.resolve("recipe.yaml"), """
                kind: sft
                model: {init: model}
                lora: {rank: 16}
                data: {train: [{path: rows.jsonl}]}
                train: {global_batch: 2, micro_batch: 1, device: cuda, precision: bf16-mixed}
                """);
        start("train", recipe, "--dir", folder.resolve("run"), "--workers=1");
        assertThat(awaitExit(1)).contains("a worker needs", expectedError);
        assertThat(folder.resolve("run/node")).doesNotExist();
    }

    private static List<String> sendEightRequests(URI url, String settings) {
        HttpClient client = HttpClient.newHttpClient();
        List<CompletableFuture<HttpResponse<String>>> answers = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            String body = "{\"model\": \"model\", \"prompt\": \"" + i + "x".repeat(1100) + "\", " + settings + "}";
            HttpRequest request = HttpRequest.newBuilder(url)
                    .timeout(DEADLINE)
                    .header("Content-Type", "application/json")
                    .POST(HttpRequest.BodyPublishers.ofString(body))
                    .build();
            answers.add(client.sendAsync(request, HttpResponse.BodyHandlers.ofString()));
        }
        return answers.stream().map(answer -> answer.join().body()).toList();
    }

    private static String find(String pattern, String text) {
        Matcher matcher = Pattern.compile(pattern).matcher(text);
        assertThat(matcher.find()).as(text).isTrue();
        return matcher.group(1);
    }

    private void start(Object... arguments) throws IOException {
        ProcessBuilder builder = SteelProcess.builder(List.of("-XX:+UseSerialGC"), List.of(arguments))
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("said").toFile());
        builder.environment().putAll(environment);
        process = builder.start();
    }

    private String output() throws IOException {
        return Files.readString(folder.resolve("said"));
    }

    private String awaitExit(int exitCode) throws Exception {
        assertThat(process.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS))
                .as(output())
                .isTrue();
        assertThat(process.exitValue()).as(output()).isEqualTo(exitCode);
        return output();
    }
}
