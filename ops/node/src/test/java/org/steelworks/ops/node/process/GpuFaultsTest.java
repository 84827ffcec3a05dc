package org.steelworks.ops.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.id.RunId;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.tensor.DeviceFault;

class GpuFaultsTest {
    private static final String ECC = "CUDA error: uncorrectable ECC error encountered";
    private static final String OUT_OF_MEMORY = "CUDA out of memory";

    private final GpuFaults faults = new GpuFaults();

    @Test
    void theSecondErrorWithinAnHourRetiresTheGpuFromAllGpuRuns() {
        recordFault(ECC, "a", 0);
        recordFault(ECC, "a", 61);
        assertThat(rejectionReason("a", TrainSpec.Device.CUDA)).isEmpty();

        recordFault(ECC, "a", 120);
        assertThat(rejectionReason("a", TrainSpec.Device.CUDA)).contains("GPU 3 failed: " + ECC, "2 times", "retired");
        assertThat(rejectionReason("b", TrainSpec.Device.CUDA)).contains("retired");
        assertThat(rejectionReason("b", TrainSpec.Device.CPU)).isEmpty();
    }

    @Test
    void shouldRejectOnlyTheRunThatRanOutOfMemoryTwice() {
        recordFault(OUT_OF_MEMORY, "a", 0);
        recordFault(OUT_OF_MEMORY, "b", 1);
        assertThat(rejectionReason("b", TrainSpec.Device.CUDA)).isEmpty();

        recordFault(OUT_OF_MEMORY, "b", 2);
        assertThat(rejectionReason("a", TrainSpec.Device.CUDA)).isEmpty();
        assertThat(rejectionReason("b", TrainSpec.Device.CUDA)).contains(OUT_OF_MEMORY, "train.micro_batch");
        assertThat(rejectionReason("b", TrainSpec.Device.CUDA))
                .as("the run is accepted again on resume")
                .isEmpty();
    }

    @Test
    void aCrashInTheTestOfTheFusedKernelsCostsTheRunThoseKernelsAndNotTheGpu() {
        String crash = new DeviceFault("CUDA error: misaligned address")
                .blamingFusedKernels()
                .text();
        recordFault(crash, "a", 0);
        recordFault(crash, "b", 1);
        RunSetup undecided = setup("b", TrainSpec.Device.CUDA);

        assertThat(faults.refusal(undecided).english()).isEmpty();
        assertThat(faults.fallback(undecided).english()).contains("misaligned address");
        assertThat(faults.fallback(setup("c", TrainSpec.Device.CUDA)).english()).isEmpty();
        assertThat(faults.refusal(undecided.withKernels(TrainSpec.Kernels.FUSED))
                        .english())
                .contains("the fused kernels failed", "misaligned address");
        assertThat(new DeviceFault(ECC).blamingFusedKernels().blamesFusedKernels())
                .isFalse();
    }

    @Test
    void aCrashInTheTestOfTheKernelForNf4CostsARunWithTheStockKernelsThatKernel() {
        DeviceFault crash = new DeviceFault("CUDA error: misaligned address").blamingFusedKernels();
        RunSetup stock = setup("a", TrainSpec.Device.CUDA).withArithmetic(Arithmetic.V4);

        recordFault(crash.text(), "a", 0);

        assertThat(crash.blamingFusedKernels()).isEqualTo(crash);
        assertThat(stock.kernels()).isEqualTo(TrainSpec.Kernels.STOCK);
        assertThat(faults.fallback(stock).english()).contains("misaligned address");
        assertThat(stock.withoutFusedKernels().train().kernels()).isEqualTo(TrainSpec.Kernels.STOCK);
    }

    private void recordFault(String error, String run, int minute) {
        faults.recordFault(
                new DeviceFault(error),
                ReasonCode.GPU_ERROR.of("3", error),
                new RunId(run),
                Duration.ofMinutes(minute).toNanos());
    }

    private String rejectionReason(String run, TrainSpec.Device device) {
        return faults.refusal(setup(run, device)).english();
    }

    private static RunSetup setup(String run, TrainSpec.Device device) {
        return new RunSetup(
                new RunId(run),
                ModelConfigReader.read("{\"model_type\": \"llama\"}", "config.json"),
                TestSettings.on(device),
                8,
                "",
                "",
                1,
                0);
    }
}
