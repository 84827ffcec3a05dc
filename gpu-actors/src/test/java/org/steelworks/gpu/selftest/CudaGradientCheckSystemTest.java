package org.steelworks.gpu.selftest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.core.spec.TrainSpec.Precision.BF16_MIXED;
import static org.steelworks.core.spec.TrainSpec.Precision.FP32;

import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.EditedKernels;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.StandIn;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.kernel.Nf4Kernel;
import org.steelworks.gpu.kernel.fused.FusedSource;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.plan.TrainingFit;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.Placement;

/** Plants faults that only a run's own rank, base format or loss reaches, and runs its self-test on a GPU. */
@Tag("cuda")
class CudaGradientCheckSystemTest {
    private static RunSetup sft(ModelSpec model, DistillSpec distill, TrainSpec.Precision precision) {
        return PlantedFaults.sft(model, distill, precision, TrainSpec.Device.CUDA);
    }

    /** The small case, which was the only comparison with the CPU, must miss the fault. */
    private static void assertRefused(EditedKernels kernels, RunSetup setup, String finding) {
        SelfTestCase small =
                SelfTestCase.ofRun(setup.model(), setup.train().precision(), setup.objective(), setup.sequenceLength());
        OnDevice.run(cpu -> {
            try (KernelLibrary gpu = kernels.open(Placement.CUDA)) {
                SelfTest.requirePass(cpu, gpu, small);
            }
            // The edited kernels stand in for the fused ones, whose failure leaves its finding.
            TestedKernels chosen = TestedKernels.open(
                    cpu, TrainSpec.Kernels.AUTO, small, RealMicroBatch.of(setup), () -> kernels.open(Placement.CUDA));
            chosen.library().close();
            assertThat(chosen.fallback().english()).containsPattern(finding);
        });
    }

    @Test
    void aWrongProductInOneSmallMatrixFails() {
        assertRefused(
                PlantedFaults.inOneSmallMatrix(),
                sft(PlantedFaults.withRank(3), null, BF16_MIXED),
                "micro-batch, the gradient of model.layers.0.self_attn.[kq]_proj.lora_B.weight differs");
    }

    @Test
    void aWrongProductOfTheRealWidthFails() {
        OnDevice.run(cpu -> {
            try (KernelLibrary gpu = PlantedFaults.inOneSmallMatrix().open(Placement.CUDA)) {
                RealMicroBatch batch = RealMicroBatch.of(sft(PlantedFaults.withRank(3), null, BF16_MIXED));
                assertThatThrownBy(() -> SelfTest.requirePass(cpu, gpu, batch))
                        .isInstanceOf(DeviceMissingException.class)
                        .hasMessageContaining("in a real micro-batch, the gradient of model.layers.0.self_attn.k_proj");
            }
        });
    }

    @Test
    void aWrongDivergenceFailsInFp32() {
        assertRefused(
                new EditedKernels().replace("divergence", "q.sub_(p)", "q.sub_(p, alpha=0.9 if p.is_cuda else 1.0)"),
                sft(PlantedFaults.MODEL, PlantedFaults.TEACHER, FP32),
                "in a small micro-batch, the gradient of .* differs from the CPU's");
    }

    @ParameterizedTest
    @EnumSource
    void aWrongExpansionOfNf4Fails(TrainSpec.Precision precision) {
        ModelSpec model = PlantedFaults.withRank(8);
        assertRefused(
                new EditedKernels().replace("nf4_words", "set_(x)", "set_(x).flip([0])"),
                sft(model.withLora(model.lora().withBase(LoraSpec.BaseFormat.NF4)), null, precision),
                "micro-batch, the .* differs");
    }

    /** The edit changes four values of a matrix whose length the kernel's known answers lack, far within any tolerance. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theKernelForNf4StaysOnlyIfItKeepsTheBitsOfTheRunsShapes(boolean damaged) {
        String source = Nf4Kernel.source().text();
        String product = "& 15)}) * scale;";
        assertThat(source).contains(product);
        String wrong = "& 15)}) * scale * (word == 5 && words.columns > 2000 && words.columns < 60000 ? 1.02f : 1.0f);";
        ModelSpec model = PlantedFaults.withRank(8);
        RunSetup setup = sft(model.withLora(model.lora().withBase(LoraSpec.BaseFormat.NF4)), null, BF16_MIXED);
        SelfTestCase small = SelfTestCase.ofRun(setup.model(), BF16_MIXED, setup.objective(), setup.sequenceLength());
        OnDevice.run(cpu -> {
            TestedKernels chosen =
                    TestedKernels.open(cpu, TrainSpec.Kernels.AUTO, small, RealMicroBatch.of(setup), () -> {
                        KernelLibrary fused = KernelLibrary.openFused();
                        fused.allowNf4Kernel(new FusedSource(damaged ? source.replace(product, wrong) : source));
                        assertThat(fused.nf4Kernel())
                                .as("after the known answers")
                                .isPresent();
                        return fused;
                    });
            try (KernelLibrary gpu = chosen.library()) {
                assertThat(gpu.set()).isEqualTo(TrainSpec.Kernels.FUSED);
                assertThat(gpu.nf4Kernel().isPresent()).isEqualTo(!damaged);
                assertThat(gpu.nf4KernelFailure().isPresent()).isEqualTo(damaged);
            }
        });
    }

    @ParameterizedTest
    @CsvSource({"FP32, STOCK", "BF16_MIXED, STOCK", "FP32, FUSED", "BF16_MIXED, FUSED"})
    void soundKernelsPassTheCasesOfTheDoctor(TrainSpec.Precision precision, TrainSpec.Kernels set) {
        OnDevice.run(cpu -> {
            try (KernelLibrary gpu = OnDevice.openGpu(set)) {
                SelfTestCase.ofFineTuning(precision, set)
                        .forEach((name, batch) -> GradientCheckTest.assertSound(name, batch, gpu, cpu));
            }
        });
    }

    @Test
    void soundKernelsPassForEveryFamily() {
        OnDevice.run(cpu -> {
            try (KernelLibrary gpu = KernelLibrary.open(Placement.CUDA)) {
                int kind = 0;
                for (Map.Entry<String, ModelSpec> model :
                        GradientCheckTest.families().entrySet()) {
                    if (OnDevice.supports(gpu, model.getValue(), BF16_MIXED)) {
                        RealMicroBatch batch = GradientCheckTest.ofKind(model.getValue(), kind++ % 5);
                        GradientCheckTest.assertSound(model.getKey(), batch, gpu, gpu);
                        SelfTest.requireMatch(cpu, gpu, SelfTestSize.scaledDown(batch));
                    }
                }
                assertThat(kind).isPositive();
            }
        });
    }

    /** A shallow model with long rows leaves no room for the same micro-batch in fp32. */
    @ParameterizedTest
    @StandIn.OnlyCounting
    @CsvSource({"2, 0", "2, 16", "24, 16"})
    void theReferenceFitsIntoThePlanOfTheRun(int layers, int rank) {
        ModelSpec base = PlantedFaults.MODEL.toBuilder()
                .vocabSize(32_000)
                .hiddenSize(1024)
                .heads(8, 4)
                .headSize(128)
                .layers(layers)
                .maxPositions(2048)
                .feedForward(FeedForwardSpec.swiGlu(4096))
                .build();
        ModelSpec model = rank == 0 ? base : base.withLora(LoraSpec.allLinear(base, rank, rank));
        TrainSpec train =
                sft(model, null, BF16_MIXED).train().withBatch(16, 16).withMicroBatching(BF16_MIXED, 16, layers);
        int chunkRows = SteelDecoder.headChunkRows(model.vocabSize(), TrainSpec.Device.CUDA, Arithmetic.NEWEST);
        long planned = new TrainingFit(ParameterTable.of(model), train, 2048, null, chunkRows).bytesWithMargin();
        RealMicroBatch compared = SelfTestSize.compared(
                RealMicroBatch.of(model, BF16_MIXED, Arithmetic.NEWEST, 16, 2048), TrainSpec.Device.CUDA);
        OnDevice.run(Placement.CUDA, gpu -> {
            StandIn.resetCounters();
            double before = StandIn.stats().get("device bytes");
            compared.reference(gpu, 0);
            double peak = StandIn.stats().get("peak device bytes") - before;
            assertThat(peak).isBetween(planned / 4.0, (double) planned);
        });
    }
}
