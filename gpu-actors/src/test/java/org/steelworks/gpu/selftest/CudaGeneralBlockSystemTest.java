package org.steelworks.gpu.selftest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.spec.TrainSpec.Precision.FP32;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.id.RunId;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.MuonSetups;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.StandIn;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.plan.DevicePlan;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.train.RunKernels;

/** Runs every core of the general block on a GPU, where libtorch refuses nondeterministic operators. */
@Tag("cuda")
class CudaGeneralBlockSystemTest {
    /**
     * The passes are those of training, generation and scoring. In fp32 only the order of sums differs. In bf16 the two
     * paths round at different points, by up to 0.4 % each time. That must stay
     * below a third of the self-test's tolerance.
     */
    @ParameterizedTest
    @CsvSource({"FP32, 1e-5", "BF16_MIXED, 0.05"})
    void everyPassOfEveryCoreMatchesTheCpu(TrainSpec.Precision precision, double tolerance) {
        List<SelfTestCase> cases = new ArrayList<>(SelfTestCase.ofGeneralBlock(precision));
        for (SelfTestCase test : SelfTestCase.ofGeneralBlock(precision)) {
            ModelSpec model = test.table().spec();
            cases.add(new SelfTestCase(
                    test.name() + ", LoRA",
                    ParameterTable.of(model.withLora(LoraSpec.allLinear(model, 8, 8))),
                    precision,
                    EnumSet.of(SelfTestCase.Pass.GROUPS)));
        }
        OnDevice.run(cpu -> {
            try (KernelLibrary gpu = KernelLibrary.open(Placement.CUDA)) {
                for (SelfTestCase test : cases) {
                    SelfTestRule.Verdict verdict = SelfTest.run(cpu, gpu, test);

                    assertThat(verdict.failure()).as(test.name()).isEmpty();
                    assertThat(verdict.maxRelativeError())
                            .as("%s: %s", test.name(), verdict.worstResult())
                            .isLessThan(tolerance);
                }
            }
        });
    }

    @Test
    void aRunTakesTheFusedKernelsWithoutAWarning() {
        TrainSpec train = MuonSetups.train(null, FP32, TrainSpec.Device.CUDA);
        RunSetup setup = new RunSetup(new RunId("cores"), TinyModels.withAllCores(), train, 64, "", "", 1, 0);
        OnDevice.run(cpu -> {
            try (RunKernels kernels = RunKernels.open(cpu, setup)) {
                assertThat(kernels.fingerprint().items()).containsEntry(Fingerprint.KERNEL_SET, "fused");
                assertThat(kernels.fallback().isEmpty()).isTrue();
            }
        });
    }

    /** The layers have the widths of models of about one billion parameters. The stand-in counts each allocation. */
    @ParameterizedTest
    @StandIn.OnlyCounting
    @CsvSource({
        "LINEAR_ATTENTION, FP32, false",
        "LINEAR_ATTENTION, BF16_MIXED, false",
        "FULL_ATTENTION, FP32, false",
        "FULL_ATTENTION, BF16_MIXED, false",
        "SLIDING_ATTENTION, FP32, false",
        "SLIDING_ATTENTION, BF16_MIXED, false",
        "CONV, FP32, false",
        "CONV, BF16_MIXED, false",
        "LINEAR_ATTENTION, BF16_MIXED, true",
        "FULL_ATTENTION, FP32, true",
        "SLIDING_ATTENTION, BF16_MIXED, true",
        "CONV, BF16_MIXED, true"
    })
    void thePlanHasThePeakMemoryOfEachCore(LayerType type, TrainSpec.Precision precision, boolean packed) {
        // With few rows, flash attention has many accumulators, which no plan counts.
        int rows = 16;
        int length = 1024;
        ParameterTable table = ParameterTable.of(wideModel(type, length));
        TrainSpec train =
                MuonSetups.train(null, precision, TrainSpec.Device.CUDA).withBatch(rows, rows);
        ObjectiveSpec sft = packed ? new ObjectiveSpec(length, new ObjectiveSpec.Sft()) : null;
        long planned = DevicePlan.of(table, train, 1, length, sft, length, 0).activations();
        // One token in a hundred starts an example.
        int[] examples = new Random(1)
                .ints((long) rows * length, 0, 100)
                .map(id -> id == 0 ? MarkedToken.withExampleStart(id) : MarkedToken.target(id))
                .toArray();
        MicroBatch batch = packed
                ? MicroBatch.ofRows(examples, rows)
                : MicroBatch.ofBlocks(new int[rows * (length + 1)], rows, length);

        OnDevice.run(Placement.CUDA, gpu -> {
            try (SteelDecoder decoder = new SteelDecoder(gpu, table, precision, Arithmetic.NEWEST);
                    DeviceVectors weights = decoder.bind(TrainingRate.weights(table, precision));
                    DeviceVectors gradients = decoder.deviceOnlyGradient()) {
                Runnable pass = () -> decoder.forwardBackward(
                        batch,
                        weights,
                        CausalLmLoss.plain(MicroBatch.IGNORE_INDEX),
                        new GradientTarget(gradients, true, 1),
                        0,
                        SectionListener.NONE,
                        () -> false);
                // The first pass allocates the workspaces of cuBLAS.
                pass.run();
                gpu.memory().emptyCache();
                StandIn.resetCounters();
                double before = StandIn.stats().get("device bytes");
                pass.run();
                double peak = StandIn.stats().get("peak device bytes") - before;
                System.out.printf(
                        "%s, %s: planned %d MiB, peak %.0f MiB%n", type, precision, planned >> 20, peak / (1 << 20));

                // The peak includes the gaps between the blocks of libtorch's allocator.
                assertThat(planned / peak).isBetween(0.8, 1.25);
            }
        });
    }

    private static ModelSpec wideModel(LayerType type, int length) {
        return ModelSpec.builder()
                .vocabSize(256)
                .hiddenSize(1024)
                .layers(4)
                .maxPositions(length)
                .heads(8, 2)
                .headSize(256)
                .attentionBias(AttentionSpec.Bias.NONE)
                .qkNorm(true)
                .window(256)
                .feedForward(FeedForwardSpec.swiGlu(3584))
                .blocks(BlockSpec.builder()
                        .layerTypes(List.of(type))
                        .with(BlockSpec.Option.GATED_QUERY, type == LayerType.FULL_ATTENTION)
                        .convTaps(4)
                        .deltaRule(new BlockSpec.DeltaRule(16, 16, 128, 128))
                        .build())
                .build();
    }
}
