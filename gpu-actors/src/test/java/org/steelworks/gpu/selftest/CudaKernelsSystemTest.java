package org.steelworks.gpu.selftest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.steelworks.core.spec.TrainSpec.Kernels.FUSED;
import static org.steelworks.core.spec.TrainSpec.Kernels.STOCK;
import static org.steelworks.core.spec.TrainSpec.Precision.BF16_MIXED;
import static org.steelworks.core.spec.TrainSpec.Precision.FP32;

import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.FlopCount;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.StandIn;
import org.steelworks.gpu.kernel.DeviceFingerprint;
import org.steelworks.gpu.kernel.GemmRate;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.tensor.DeviceFault;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.Placement;

/** Tests kernel launch counts and peak memory on a simulated GPU. */
@Tag("cuda")
@StandIn.OnlyCounting
class CudaKernelsSystemTest {
    private static final double GB = 1e9;

    @BeforeEach
    @AfterEach
    void resetToH800() {
        StandIn.configure(StandIn.H800_CAPABILITY, StandIn.MEMORY_BYTES);
        StandIn.resetCounters();
    }

    /** libtorch checks each operator's arguments, and in its deterministic mode refuses those that are not deterministic. */
    @ParameterizedTest
    @CsvSource({"FP32, STOCK", "BF16_MIXED, STOCK", "FP32, FUSED", "BF16_MIXED, FUSED"})
    void everyPassOfEveryFamilyRunsAndFreesItsMemory(TrainSpec.Precision precision, TrainSpec.Kernels set) {
        Runnable runAllCases = () -> OnDevice.gpu(set).run(gpu -> {
            long openTensorsBefore = gpu.memory().openTensors();
            SelfTestCase.all(precision).forEach(test -> SelfTestPasses.compute(gpu, test));
            assertThat(gpu.memory().openTensors()).isEqualTo(openTensorsBefore);
        });
        runAllCases.run();

        StandIn.Stats counters = StandIn.stats();
        assertThat(counters.launches("flash_bwd") > 0).isEqualTo(precision == BF16_MIXED);
        assertThat(counters.launches("fmha_cutlassB") > 0).isEqualTo(precision == FP32);
        runAllCases.run();
        assertThat(StandIn.stats().get("device bytes"))
                .as("only the cuBLAS workspaces remain allocated")
                .isEqualTo(counters.get("device bytes"));
    }

    @Test
    void packedSequencesNeedOneAttentionLaunch() {
        SelfTestCase qwen2 = SelfTestCase.all(BF16_MIXED).get(0);
        OnDevice.run(
                Placement.CUDA,
                gpu -> SelfTestPasses.compute(
                        gpu, new SelfTestCase("", qwen2.table(), BF16_MIXED, EnumSet.of(SelfTestCase.Pass.EXAMPLES))));

        assertThat(StandIn.stats().launches("flash_fwd")).isEqualTo(1);
        assertThat(StandIn.stats().launches("flash_bwd_dq_dk_dv")).isEqualTo(1);
    }

    @Test
    void aSteelLlmMicroBatchStaysWithinItsLaunchAndMemoryBudgets() {
        ModelSpec model = TrainingRate.STEEL_LLM;
        assertThat(ParameterTable.of(model).elements()).isEqualTo(1_122_922_770L);
        StandIn.Stats totals = profileMicroBatch(model, 8, 2048, STOCK);

        assertThat(totals.launches("")).isLessThan(4_000);
        assertThat(totals.get("peak device bytes")).isLessThan(24.0 * (1 << 30));
        assertThat(totals.get("waits"))
                .as("device syncs: IDs, targets, two RoPE tables, the loss and one per LM head chunk")
                .isLessThanOrEqualTo(9);
        assertThat(totals.get("pageable bytes up") + totals.get("pageable bytes down"))
                .isLessThan(2e6);
        // Deterministic FlashAttention backward has one accumulator per thread block, and 8 x 32 heads fill the GPU
        // with one block each. The non-deterministic kernel would launch one block per 128 keys.
        assertThat(totals.launches("flash_bwd_dq_dk_dv")).isEqualTo(18);
        assertThat(totals.gridX("flash_bwd_dq_dk_dv")).isEqualTo(1);
    }

    /** Memory is planned for the stock kernels, so that a run fits with either set. */
    @ParameterizedTest
    @CsvSource({
        "qwen2",
        "qwen3",
        "'llama, mistral'",
        "'raw, senet'",
        "'softmoe_v1, raw'",
        "'softmoe_v2, raw'",
        "'softmoe_v3, senet'"
    })
    void theFusedKernelsNeedNoMoreMemoryThanTheStockKernels(String name) {
        ModelSpec small = modelOf(name);
        FeedForwardSpec ffn = small.feedForward();
        ModelSpec model = small.toBuilder()
                .hiddenSize(1024)
                .heads(8, 4)
                .layers(3)
                .maxPositions(2048)
                .vocabSize(32_000)
                .feedForward(
                        new FeedForwardSpec(ffn.kind(), ffn.mlp(), 2048, 1, ffn.experts(), ffn.slotsPerExpert(), false))
                .build();

        StandIn.Stats stock = profileMicroBatch(model, 8, 2048, STOCK);
        StandIn.Stats fused = profileMicroBatch(model, 8, 2048, FUSED);

        assertThat(fused.get("peak device bytes")).isLessThanOrEqualTo(stock.get("peak device bytes"));
        assertThat(fused.get("bf16 flops")).isEqualTo(stock.get("bf16 flops"));
        assertThat(fused.get("waits")).isLessThanOrEqualTo(stock.get("waits"));
    }

    /** libtorch chooses its softmax and its sort by size, and the small case of the self-test reaches neither. */
    @ParameterizedTest
    @EnumSource(names = {"FUSED", "STOCK"})
    void theSelfTestLaunchesEveryKernelOfASteelLlmMicroBatch(TrainSpec.Kernels set) {
        ModelSpec model = TrainingRate.STEEL_LLM;
        Set<String> inTraining =
                launchedKernels(profileMicroBatch(model.toBuilder().layers(2).build(), 8, 2048, set));

        StandIn.resetCounters();
        OnDevice.run(cpu -> TestedKernels.open(
                        cpu,
                        set,
                        SelfTestCase.ofRun(model, BF16_MIXED, null, SelfTestCase.SEQUENCE_LENGTH),
                        RealMicroBatch.of(model, BF16_MIXED, Arithmetic.NEWEST, 8, 2048))
                .library()
                .close());

        assertThat(inTraining).anyMatch(kernel -> kernel.contains("RadixSort"));
        assertThat(launchedKernels(StandIn.stats())).containsAll(inTraining);
    }

    private static Set<String> launchedKernels(StandIn.Stats stats) {
        return stats.values().keySet().stream()
                .filter(name -> name.startsWith("launches of "))
                .collect(Collectors.toSet());
    }

    private static ModelSpec modelOf(String selfTestCase) {
        return SelfTestCase.all(BF16_MIXED).stream()
                .filter(test -> test.name().equals(selfTestCase))
                .findFirst()
                .orElseThrow()
                .table()
                .spec();
    }

    @ParameterizedTest
    @CsvSource({"qwen3", "'softmoe_v1, senet'", "'softmoe_v2, raw'", "'softmoe_v3, senet'"})
    void shouldCountTheSameFlopsAsCublas(String name) {
        ModelSpec model = modelOf(name);
        int length = 128;
        // Attention has two matmuls forward and four backward. The causal mask halves each.
        double attention = 6 * 2.0 * model.attention().queryWidth() * length * length / 2;

        assertThat(profileMicroBatch(model, 2, length, FUSED).get("bf16 flops"))
                .isEqualTo(2 * (FlopCount.ofSequence(model, length) - attention));
    }

    /** Runs a micro-batch that accumulates into existing gradients, and returns the GPU's counters. */
    private static StandIn.Stats profileMicroBatch(ModelSpec model, int rows, int length, TrainSpec.Kernels set) {
        ParameterTable table = ParameterTable.of(model);
        AtomicReference<StandIn.Stats> counters = new AtomicReference<>();
        MicroBatch batch = MicroBatch.ofBlocks(new int[rows * (length + 1)], rows, length);
        CausalLmLoss loss = CausalLmLoss.plain(MicroBatch.NO_IGNORE_INDEX);
        OnDevice.gpu(set).run(gpu -> {
            try (SteelDecoder decoder = new SteelDecoder(gpu, table, BF16_MIXED, Arithmetic.NEWEST);
                    DeviceVectors weights = decoder.bind(TrainingRate.weights(table, BF16_MIXED));
                    DeviceVectors gradients = decoder.deviceOnlyGradient()) {
                StandIn.resetCounters();
                decoder.forwardBackward(
                        batch,
                        weights,
                        loss,
                        new GradientTarget(gradients, true, 1),
                        0,
                        SectionListener.NONE,
                        () -> false);
                counters.set(StandIn.stats());
            }
        });
        return counters.get();
    }

    @Test
    void aCallThatRunsOutOfMemoryFreesItsArguments() {
        OnDevice.run(Placement.CUDA, gpu -> {
            StandIn.configure(StandIn.H800_CAPABILITY, (long) StandIn.stats().get("device bytes") + (5L << 30));
            for (int attempt = 0; attempt < 3; attempt++) {
                try (DeviceTensor large = gpu.memory().empty(1L << 30)) {
                    Throwable failure =
                            catchThrowable(() -> gpu.kernel("narrow").run(large));

                    DeviceFault fault = DeviceFault.of(failure).orElseThrow();
                    assertThat(fault.outOfMemory()).isTrue();
                    assertThat(fault.text()).startsWith("CUDA out of memory. Tried to allocate 2.00 GiB");
                }
            }
        });
        assertThat(DeviceFault.fatal()).isNotDone();
        assertThat(StandIn.stats().get("device bytes"))
                .as("after the kernels are closed")
                .isLessThan(GB);
    }

    @ParameterizedTest
    @CsvSource({
        "6, FP32, 90, 'multiple of 4, and this model has 6'",
        "12, BF16_MIXED, 90, 'multiple of 8, and this model has 12'",
        "64, BF16_MIXED, 75, 'this GPU has 7.5'"
    })
    void rejectsUnsupportedHeadSizesAndComputeCapabilities(
            int headSize, TrainSpec.Precision precision, int capability, String message) {
        OnDevice.run(Placement.CUDA, gpu -> {
            StandIn.configure(capability, StandIn.MEMORY_BYTES);
            assertThatThrownBy(() -> SelfTestPasses.compute(gpu, caseWithHeadSize(headSize, precision)))
                    .isInstanceOf(DeviceMissingException.class)
                    .hasMessageContaining(message);
        });
    }

    static SelfTestCase caseWithHeadSize(int headSize, TrainSpec.Precision precision) {
        SelfTestCase steel = SelfTestCase.ofRun(
                TrainingRate.STEEL_LLM.toBuilder().headSize(headSize).build(),
                precision,
                null,
                SelfTestCase.SEQUENCE_LENGTH);
        return new SelfTestCase("", steel.table(), precision, EnumSet.allOf(SelfTestCase.Pass.class));
    }

    @Test
    void theFingerprintIncludesDeviceSmCountAndCublasVersion() {
        OnDevice.run(Placement.CUDA, gpu -> {
            Map<String, String> items = DeviceFingerprint.items(gpu);

            assertThat(items).containsEntry("cuda.device", "Stand-in").containsEntry("cuda.multiprocessors", "132");
            assertThat(items.get("cuda.cublas")).matches("13\\.\\d+\\.\\d+");
            assertThat(items.get("libtorch")).matches("2\\.1\\d\\.\\d\\+cu13\\d");
            assertThat(items.get("libtorch.commit")).matches("[0-9a-f]{40}");
        });
    }

    @ParameterizedTest
    @CsvSource({"FP32, fp32 flops, bf16 flops", "BF16_MIXED, bf16 flops, fp32 flops"})
    void measuresPeakFlopsInTheTrainingPrecision(TrainSpec.Precision precision, String used, String unused) {
        OnDevice.run(Placement.CUDA, gpu -> GemmRate.measure(gpu, precision, System::nanoTime));

        StandIn.Stats counters = StandIn.stats();
        assertThat(counters.get(used)).isPositive();
        assertThat(counters.get(unused)).isZero();
        assertThat(counters.get("waits")).as("one device sync per GEMM").isEqualTo(counters.launches("cublas"));
    }
}
