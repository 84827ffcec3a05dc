package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code bench/gpu_step.py}, and compares its counts with what the model's shape implies. */
@Tag("cuda")
class CudaStepCountSystemTest {
    /** Steel-LLM's parameters, in billions. */
    private static final double PARAMETERS = 1.122_922_770;

    /** Those of the embedding, which are fp32 in the compute weights. */
    private static final double EMBEDDING = 151_936 * 1792 / 1e9;

    private static final double WEIGHTS_GB = 2 * PARAMETERS + 2 * EMBEDDING;

    /** The expected values leave out the norm weights, and each micro-batch's uploads of up to 2 MB. */
    private static final double PERCENT = 0.4;

    @Test
    void shouldCountAStepOfSteelLlm(@TempDir Path folder) throws Exception {
        Path json = folder.resolve("step.json");
        Path errors = folder.resolve("errors");
        Process process = new ProcessBuilder(
                        "python3",
                        "bench/gpu_step.py",
                        "--json",
                        "--set=train.steps=1000",
                        "--class-path=" + System.getProperty("java.class.path"))
                .directory(Path.of(System.getProperty("steel.home")).toFile())
                .redirectOutput(json.toFile())
                .redirectError(errors.toFile())
                .start();
        try {
            assertThat(process.waitFor(15, TimeUnit.MINUTES)).isTrue();
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
        assertThat(process.exitValue()).as(Files.readString(errors)).isZero();
        JsonNode step = new ObjectMapper().readTree(json.toFile());

        double gradientGb = 2 * PARAMETERS;
        assertCount(step, "/part_gb/pcie", 8 * (WEIGHTS_GB + gradientGb));
        // Four leaves are cast into sums (4 + 2 bytes). Four are cast first, and seven additions take 3 x 2 each.
        assertCount(step, "/part_gb/leaf_sums", (4 * 6 + 4 * 6 + 7 * 6) * PARAMETERS);
        assertCount(step, "/part_gb/host_sums", (8 + 1) * gradientGb);
        // A holder reads the gradient (2 bytes), reads and writes three values (6 x 4), and writes the matrices (2).
        double updateGb = 26 * PARAMETERS + 2 * (PARAMETERS - EMBEDDING);
        assertCount(step, "/part_gb/update", updateGb);
        assertCount(step, "/part_gb/replica_update", updateGb);
        assertThat(step.requiredAt("/part_seconds/replica_update").asDouble()).isZero();
        // Only the primary copies the weights, into shared memory.
        assertCount(step, "/part_gb/weight_copies", 2 * WEIGHTS_GB);
        // 18 layers have two causal products each, for 8 x 32 heads that flash attention pads to 64.
        assertCount(step, "/attention_forward_tflop", 18 * 2 * 8 * 32 * 64 * 2048.0 * 2048 / 1e12);
        assertCount(step, "/days", 1_000 * step.required("step_seconds").asDouble() / 86_400);
        assertCount(
                step,
                "/llama_1b/steelworks/matmul_tflop",
                step.requiredAt("/llama_1b/transformers/matmul_tflop").asDouble());
        assertThat(step.required("kernels").asText()).isEqualTo("fused");
        assertThat(step.required("elementwise_gb").asDouble()).isBetween(1.0, 120.0);
        assertThat(step.required("idle_seconds").asDouble()).isBetween(0.3, 0.55);
    }

    private static void assertCount(JsonNode step, String pointer, double expected) {
        assertThat(step.requiredAt(pointer).asDouble()).as(pointer).isCloseTo(expected, withinPercentage(PERCENT));
    }
}
