package org.steelworks.gpu.selftest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.steelworks.core.spec.TrainSpec.Precision.BF16_MIXED;

import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.generation.Base;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.gpu.fixture.EditedKernels;
import org.steelworks.gpu.fixture.InMemoryWeights;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.StandIn;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.plan.DevicePlan;
import org.steelworks.gpu.plan.MemoryPlan;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.train.RunDevice;
import org.steelworks.gpu.train.StepSpecs;
import org.steelworks.gpu.train.TrainStep;

/** Trains Gemma 4 on a GPU: its losses, its self-test and its memory. */
@Tag("cuda")
class CudaGemma4SystemTest {
    private static final int STEPS = 4;

    /** It has the real heads, which are too large for flash attention's backward pass. Its cap saturates. */
    private static final ModelSpec TINY = gemma4("""
            "vocab_size": 96, "vocab_size_per_layer_input": 96, "hidden_size": 64, "intermediate_size": 64,
            "hidden_size_per_layer_input": 16, "num_attention_heads": 2, "sliding_window": 16,
            "final_logit_softcapping": 1, "rms_norm_eps": 0.01""");

    private static ModelSpec gemma4(String sizes) {
        return ModelConfigReader.read("""
                {"model_type": "gemma4_text", "num_hidden_layers": 5, "num_kv_shared_layers": 3,
                 "layer_types": ["sliding_attention", "full_attention", "sliding_attention", "sliding_attention",
                                 "full_attention"],
                 "use_double_wide_mlp": true, "num_key_value_heads": 1, %s}""".formatted(sizes), "config.json");
    }

    private static ModelSpec adapted(ModelSpec model, LoraSpec.BaseFormat base) {
        return model.withLora(LoraSpec.allLinear(model, 8, 16).withBase(base));
    }

    /**
     * Each run on the GPU first passes its self-test. In fp32 only the order of sums differs from the CPU. In bf16
     * the two round at different points, by up to 0.4 % each time, which is 0.02 of these losses.
     */
    @ParameterizedTest
    @CsvSource({"UNQUANTIZED, BF16_MIXED, FUSED, 0.02", "NF4, BF16_MIXED, FUSED, 0.02", "NF4, FP32, STOCK, 1e-4"})
    void anAdapterFollowsTheLossesOfTheCpu(
            LoraSpec.BaseFormat base, TrainSpec.Precision precision, TrainSpec.Kernels set, double tolerance) {
        // With unscaled scores, each step of a random model multiplies a rounding error by 30 or more.
        ModelSpec model = adapted(SelfTestSize.forRandomWeights(TINY), base);
        double[] expected = losses(run(model, precision, TrainSpec.Device.CPU, TrainSpec.Kernels.AUTO));
        double[] actual = losses(run(model, precision, TrainSpec.Device.CUDA, set));

        assertThat(expected[0] - expected[STEPS - 1]).as("the progress").isGreaterThan(3 * tolerance);
        assertThat(actual).containsExactly(expected, within(tolerance));
    }

    private static RunSetup run(
            ModelSpec model, TrainSpec.Precision precision, TrainSpec.Device device, TrainSpec.Kernels set) {
        RunSetup sft = PlantedFaults.sft(model, null, precision, device);
        TrainSpec train = sft.train().withSteps(STEPS).withKernels(set).withMicroBatching(precision, 2, 3);
        return new RunSetup(sft.run(), model, train, sft.sequenceLength(), "", "", 1, 0, sft.objective());
    }

    /** Trains on the same rows in each step. Their examples exceed the window. */
    private static double[] losses(RunSetup setup) {
        int[] rows = new Random(1)
                .ints(2L * setup.sampleLength(), 0, TINY.vocabSize())
                .map(id -> id < 3 ? MarkedToken.withExampleStart(id) : MarkedToken.target(id))
                .toArray();
        double[] losses = new double[STEPS];
        OnDevice.run(cpu -> {
            try (RunDevice device = RunDevice.open(cpu, setup, InMemoryWeights.of(setup), BufferSource.PRIVATE, null)) {
                TrainStep step = new TrainStep(
                        device, StepSpecs.of(setup, device.memory().buckets()));
                step.load(Base.initial());
                for (int i = 0; i < STEPS; i++) {
                    losses[i] = step.run(i + 1L, i, leaf -> rows).loss();
                }
            }
        });
        return losses;
    }

    /** Each fault is only on the GPU. The model has the real cap, which random logits would not reach. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            without_carried | carried_grad.numel() != 0 | carried_grad.numel() != 0 and not carried_grad.is_cuda
            capped_chunk_logits_backward | weights[-1].numel() != 0 | weights[-1].numel() != 0 and not x_CD.is_cuda
            rows_from_host | torch.stack(rows, dim=2) | torch.stack(rows, dim=2).flip([2])
            """)
    void theSelfTestNoticesAFaultInWhatGemma4Adds(String kernel, String right, String wrong) {
        ModelSpec model = TINY.toBuilder()
                .blocks(TINY.blocks().toBuilder().logitCap(30).build())
                .build();
        RealMicroBatch batch = RealMicroBatch.of(run(
                adapted(model, LoraSpec.BaseFormat.NF4), BF16_MIXED, TrainSpec.Device.CUDA, TrainSpec.Kernels.AUTO));
        OnDevice.run(cpu -> {
            try (KernelLibrary gpu =
                    new EditedKernels().replace(kernel, right, wrong).open(Placement.CUDA)) {
                assertThatThrownBy(() -> SelfTest.requireMatch(cpu, gpu, batch))
                        .hasMessageContaining("differs from the CPU's");
            }
        });
    }

    /**
     * The layers have the widths of E2B. The small vocabulary makes them the peak, and the large one the head. The peak
     * includes the gaps between the blocks of libtorch's allocator, and the workspaces of cuBLAS.
     */
    @ParameterizedTest
    @StandIn.OnlyCounting
    @CsvSource({"256, 8, , FP32", "256, 8, , BF16_MIXED", "256, 8, NF4, BF16_MIXED", "65536, 2, NF4, BF16_MIXED"})
    void thePlanHasThePeakMemory(int vocabulary, int rows, LoraSpec.BaseFormat base, TrainSpec.Precision precision) {
        int length = 1024;
        ModelSpec wide = gemma4("""
                "vocab_size": %d, "hidden_size": 1536, "intermediate_size": 6144, "final_logit_softcapping": 30,
                "vocab_size_per_layer_input": %<d""".formatted(vocabulary));
        ParameterTable table = ParameterTable.of(base == null ? wide : adapted(wide, base));
        TrainSpec train = PlantedFaults.sft(wide, null, precision, TrainSpec.Device.CUDA)
                .train()
                .withBatch(rows, rows)
                .withMicroBatching(precision, rows, wide.layers() - 1);
        int chunkRows = SteelDecoder.headChunkRows(vocabulary, TrainSpec.Device.CUDA, Arithmetic.NEWEST);
        long planned =
                DevicePlan.of(table, train, 1, length, null, chunkRows, 0).total();
        RealMicroBatch batch = new RealMicroBatch(
                table, precision, Arithmetic.NEWEST, rows, length, SelfTestRows.TEXT, Optional.empty(), 0);

        OnDevice.run(Placement.CUDA, gpu -> {
            gpu.memory().emptyCache();
            StandIn.resetCounters();
            double before = StandIn.stats().get("device bytes");
            batch.compute(gpu, 0);
            double peak = StandIn.stats().get("peak device bytes") - before;
            System.out.printf(
                    "%d, %s, %s: planned %d MiB, peak %.0f MiB%n",
                    vocabulary, base, precision, planned >> 20, peak / (1 << 20));

            assertThat(planned / peak).isBetween(0.8, 1.25);
        });
    }

    /** The embeddings of the five layers have 640 MiB in bf16, and all other weights less than 100. */
    @Test
    @StandIn.OnlyCounting
    void aQuantizedBaseLeavesTheEmbeddingsOfItsLayersOnTheHost() {
        ParameterTable table = ParameterTable.of(
                adapted(gemma4("\"hidden_size\": 64, \"intermediate_size\": 64"), LoraSpec.BaseFormat.NF4));
        TrainSpec train =
                PlantedFaults.sft(TINY, null, BF16_MIXED, TrainSpec.Device.CUDA).train();

        assertThat(DevicePlan.of(table, train, 1, 8, null, 8, 0).weights()).isLessThan(100 << 20);
        assertThat(MemoryPlan.of(table, train, 1, 1, 8, null, 8, false).shared())
                .isEqualTo(640 << 20);
        OnDevice.run(Placement.CUDA, gpu -> {
            try (SteelDecoder decoder = new SteelDecoder(gpu, table, BF16_MIXED);
                    SeededWeights weights = new SeededWeights(gpu, decoder, 0, 8)) {
                double before = StandIn.stats().get("device bytes");
                weights.load(BF16_MIXED, false);

                assertThat(StandIn.stats().get("device bytes") - before).isLessThan(100 << 20);
            }
        });
    }
}
