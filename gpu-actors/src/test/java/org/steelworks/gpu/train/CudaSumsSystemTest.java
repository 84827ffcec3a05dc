package org.steelworks.gpu.train;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.id.RunId;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.StandIn;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.plan.GpuBudget;

/**
 * Tests that partial gradient sums are offloaded to the host only if GPU memory is short. Counts the transfers on a
 * simulated GPU.
 */
@Tag("cuda")
@Tag("stand-in")
@StandIn.OnlyCounting
class CudaSumsSystemTest {
    private static final int LEAVES = 4;
    private static final int LENGTH = 8;
    private static final ModelSpec MODEL = ModelSpec.builder()
            .vocabSize(64)
            .hiddenSize(512)
            .layers(12)
            .maxPositions(LENGTH)
            .heads(8, 8)
            .feedForward(FeedForwardSpec.swiGlu(2816))
            .build();
    private static final long PARAMETER_COUNT = ParameterTable.of(MODEL).elements();

    @AfterEach
    void restoreTheGpu() {
        System.clearProperty(GpuBudget.WORKERS_VARIABLE);
        StandIn.configure(StandIn.H800_CAPABILITY, StandIn.MEMORY_BYTES);
    }

    @ParameterizedTest
    @EnumSource(TrainSpec.ReduceDtype.class)
    void shouldOffloadPartialSumsIfOnlyOneGradientFits(TrainSpec.ReduceDtype reduceDtype) {
        long gradientBytes = PARAMETER_COUNT * reduceDtype.dtype().bytes();
        OnDevice.run(host -> {
            long singleLeafBytes = (long) runStep(host, reduceDtype, 1).get("device bytes");

            StandIn.Stats withAmpleMemory = runStep(host, reduceDtype, LEAVES);
            assertThat(withAmpleMemory.get("locked bytes down"))
                    .as("only the final sum is copied to the host")
                    .isEqualTo((double) gradientBytes);
            assertThat(withAmpleMemory.get("device bytes")).isGreaterThan((double) (singleLeafBytes + gradientBytes));

            StandIn.configure(StandIn.H800_CAPABILITY, singleLeafBytes + gradientBytes / 2);
            StandIn.Stats withLowMemory = runStep(host, reduceDtype, LEAVES);
            assertThat(withLowMemory.get("locked bytes down"))
                    .as("each leaf gradient is copied to the host")
                    .isEqualTo((double) LEAVES * gradientBytes);
        });
    }

    @Test
    void shouldPlanWithItsShareOfAGpuThatTwoWorkersUse() {
        TrainSpec.ReduceDtype fp32 = TrainSpec.ReduceDtype.FP32;
        long gradientBytes = PARAMETER_COUNT * Float.BYTES;
        OnDevice.run(host -> {
            StandIn.configure(
                    StandIn.H800_CAPABILITY,
                    2 * (long) runStep(host, fp32, LEAVES).get("device bytes"));
            assertThat(runStep(host, fp32, LEAVES).get("locked bytes down"))
                    .as("alone")
                    .isEqualTo((double) gradientBytes);

            System.setProperty(GpuBudget.WORKERS_VARIABLE, "2");
            assertThat(runStep(host, fp32, LEAVES).get("locked bytes down"))
                    .as("beside another worker")
                    .isEqualTo((double) LEAVES * gradientBytes);
        });
    }

    private static StandIn.Stats runStep(KernelLibrary host, TrainSpec.ReduceDtype reduceDtype, int leaves) {
        TrainSpec template = SeparateDeviceMemoryTest.setup("tied", TrainSpec.Precision.BF16_MIXED)
                .train();
        TrainSpec train = template.toBuilder()
                .steps(1)
                .globalBatch(LEAVES)
                .microBatch(1)
                .accumulate(1)
                .seed(1)
                .recomputeLayers(0)
                .device(TrainSpec.Device.CUDA)
                .reduceDtype(reduceDtype)
                .build();
        RunSetup setup = new RunSetup(new RunId("cuda"), MODEL, train, LENGTH, "", "", 1, 0);
        try (RunDevice device = RunDevice.open(host, setup, null, BufferSource.PRIVATE, null)) {
            device.reserve();
            StandIn.resetCounters();
            device.compute(1, new LeafRange(0, leaves), leaf -> new int[LENGTH + 1], () -> false, RootListener.NONE);
            return StandIn.stats();
        }
    }
}
