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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.SparseModel;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.testkit.TinyModel;

/**
 * Tests {@code finetune} and {@code quickstart}, which select their device automatically, on one emulated 24 GiB GPU.
 */
@Tag("cuda")
@Tag("stand-in")
class CudaFinetuneSystemTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    /** Only a hung command reaches this. The 8B model takes over 20 minutes on a slow and busy machine. */
    private static final Duration TIMEOUT = Duration.ofMinutes(60);

    /** bf16 keeps 8 bits, so one rounding of a loss near 6 is up to 0.016. The CPU computes in fp32. */
    private static final double TOLERANCE = 0.05;

    @TempDir
    private Path folder;

    private final Map<String, String> environment =
            new HashMap<>(Map.of("STAND_IN_CARD", "4090", "CUDA_VISIBLE_DEVICES", "0"));
    private Process process;
    private int rows = 20;

    @AfterEach
    void stop() throws InterruptedException {
        if (process != null) {
            SteelProcess.kill(process);
        }
    }

    @Test
    void finetuneMatchesTheCpuAndImprovesTheModel() throws Exception {
        Path model = TinyModel.write(folder.resolve("start"));

        assertThat(finetune(0, model, "gpu", "--set=train.steps=12"))
                .contains("Device: 1 GPU", "--device cuda --precision bf16-mixed");
        assertThat(launchedKernels(process.pid())).contains("flash_fwd");
        finetune(0, model, "cpu", "--set=train.steps=12", "--device=cpu");
        assertThat(launchedKernels(process.pid())).isEmpty();

        assertThat(folder.resolve("gpu/recipe.yaml")).content().contains("device: cuda");
        assertThat(losses("gpu")).hasSize(12).containsExactly(losses("cpu"), within(TOLERANCE));
        JsonNode summary = JSON.readTree(folder.resolve("gpu/summary.json").toFile());
        assertThat(summary.path("loss_after").asDouble())
                .isPositive()
                .isLessThan(summary.path("loss_before").asDouble() - 10 * TOLERANCE);
    }

    @Test
    void finetuneWithQloraMatchesTheCpu() throws Exception {
        Path model = TinyModel.write(folder.resolve("start"));

        assertThat(finetune(0, model, "gpu", "--qlora", "--set=train.steps=12")).contains("QLoRA", "  after:");
        finetune(0, model, "cpu", "--qlora", "--set=train.steps=12", "--device=cpu");

        assertThat(folder.resolve("gpu/recipe.yaml")).content().contains("base: nf4", "reduce_dtype: bf16");
        assertThat(losses("gpu")).hasSize(12).containsExactly(losses("cpu"), within(TOLERANCE));

        assertThat(finetune(0, folder.resolve("gpu/model"), "again", "--qlora", "--set=train.steps=2"))
                .doesNotContain("quantizing");
        JsonNode first = JSON.readTree(folder.resolve("gpu/summary.json").toFile());
        JsonNode second = JSON.readTree(folder.resolve("again/summary.json").toFile());
        assertThat(second.path("loss_before").asDouble())
                .isCloseTo(first.path("loss_after").asDouble(), within(TOLERANCE));
    }

    @Test
    void finetuneAnswersManyPromptsTogether() throws Exception {
        rows = 200;
        Path model = TinyModel.write(folder.resolve("start"));

        String output = finetune(
                0, model, "gpu", "--reward=gsm8k", "--set=train.steps=2", "--set=grpo.new_tokens=4", "--minutes=600");

        assertThat(output).contains("a GPU answers 32 of them together", "  after:");
        assertThat(losses("gpu")).hasSize(2);
    }

    @Test
    void failsBeforeLoadingIfTooLittleGpuMemoryIsFree() throws Exception {
        environment.put("STAND_IN_USED_MIB", "20480");

        assertThat(finetune(2, largeModel(), "out")).contains("of the GPU's 24.00 GiB", "stop the other programs");
        assertThat(folder.resolve("out")).doesNotExist();
    }

    @Test
    void rejectsCudaIfGpuSupportIsNotInstalled() throws Exception {
        environment.putAll(Map.of("STEEL_CUDA_DIR", folder.toString(), "STEEL_CPU_LIBTORCH", "bundled"));

        assertThat(finetune(1, largeModel(), "out", "--device=cuda")).contains("steel gpu install");
        assertThat(folder.resolve("out")).doesNotExist();
    }

    /** Writes an export of 15 GiB. */
    @Test
    void loraOnAn8BModelFitsIn24Gib() throws Exception {
        // Enable the C2 JIT compiler. Tests default to C1, which takes minutes to hash this model.
        environment.put("JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=4");
        String output = finetune(0, largeModel(), "out", "--set=train.steps=2");

        assertThat(output).contains("LoRA of rank 16", "in bf16-mixed", "  after:");
        assertThat(losses("out")).hasSize(2);
        assertThat(folder.resolve("out/model/config.json")).content().contains("bfloat16");
    }

    @Test
    void quickstartTrainsInFp32OnACardWithoutBf16() throws Exception {
        environment.put("STAND_IN_CARD", "t4");
        Path text = Files.writeString(
                folder.resolve("notes.txt"),
                Files.readString(TinyModel.home().resolve("LICENSE")).substring(0, 4000));

        String output = run(0, List.of("quickstart", "--in", text, "--dir", folder.resolve("mine")));

        assertThat(output).contains("Device: 1 GPU", "in fp32 because the card has no bf16");
        assertThat(folder.resolve("mine/recipe.yaml")).content().contains("device: cuda", "precision: fp32");
        double[] losses = losses("mine");
        assertThat(losses[losses.length - 1]).isPositive().isLessThan(losses[0]);
    }

    private Path largeModel() throws IOException {
        environment.putAll(Map.of("STAND_IN_MODE", "count", "STEEL_TEST_SKIP_GPU_COMPARISON", "1"));
        return SparseModel.write(folder.resolve("start"), SparseModel.LLAMA_8B);
    }

    private String launchedKernels(long pid) throws IOException {
        Path file = folder.resolve("kernels-" + pid);
        return Files.exists(file) ? Files.readString(file) : "";
    }

    private double[] losses(String out) throws IOException {
        List<String> lines = Files.readAllLines(folder.resolve(out).resolve("run/metrics.jsonl"));
        double[] losses = new double[lines.size()];
        for (int i = 0; i < losses.length; i++) {
            losses[i] = JSON.readTree(lines.get(i)).path("loss").asDouble();
        }
        return losses;
    }

    private String finetune(int expectedExitCode, Path model, String out, String... extraArguments) throws IOException {
        Path data = Files.writeString(
                folder.resolve("rows.csv"),
                IntStream.range(0, rows)
                        .mapToObj(i -> "Parcel " + i + (i % 2 == 0 ? " came,1" : " broke,2"))
                        .collect(Collectors.joining("\n", "question,answer\n", "\n")));
        List<Object> arguments =
                new ArrayList<>(List.of("finetune", model, "--data", data, "--out", folder.resolve(out)));
        arguments.addAll(List.of(extraArguments));
        return run(expectedExitCode, arguments);
    }

    private String run(int expectedExitCode, List<?> arguments) throws IOException {
        Path log = folder.resolve("said");
        ProcessBuilder builder = SteelProcess.builder(List.of("-XX:+UseSerialGC"), arguments)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().put("STAND_IN_FOLDER", folder.toString());
        builder.environment().putAll(environment);
        process = builder.start();
        await().atMost(TIMEOUT).until(() -> !process.isAlive());
        String output = Files.readString(log);
        assertThat(process.exitValue()).as(output).isEqualTo(expectedExitCode);
        return output;
    }
}
