package org.steelworks.gpu.train;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.testkit.TestModels;
import org.steelworks.gpu.cache.KvCache;
import org.steelworks.gpu.fixture.KeptKernels;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.kernel.source.KernelSource;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.FingerprintItems;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.model.TrainingKernels;
import org.steelworks.gpu.objective.TokenObjective;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.Placement;

/**
 * Tests the table of equivalent kernel versions. On this machine, the current kernels must give results that are
 * bit-identical to those of the archived kernel source named in the run's fingerprint.
 */
class KernelCompatibilityTest {
    private static final List<String> VARIANTS = List.of(
            "raw_raw",
            "raw_raw_gqa2",
            "raw_senet",
            "softmoe_v1_raw",
            "softmoe_v2_raw_slots2",
            "softmoe_v3_senet",
            "tied");

    static Stream<Arguments> runs() {
        return VARIANTS.stream()
                .flatMap(variant ->
                        Stream.of(TrainSpec.Precision.values()).map(precision -> Arguments.of(variant, precision)));
    }

    /**
     * Compares the first released source, the current source and the subset covered by the fingerprint. A kernel used
     * outside that subset could change unnoticed.
     */
    @ParameterizedTest
    @MethodSource("runs")
    void shouldBeBitIdenticalToTheFingerprintedKernels(String variant, TrainSpec.Precision precision) {
        RunSetup setup = SeparateDeviceMemoryTest.setup(variant, precision).withArithmetic(Arithmetic.V1);
        OnDevice.run(library -> {
            List<Object> expected = SeparateDeviceMemoryTest.train(library, library, setup);
            String kernelDigest = kernelDigest(library, setup);
            assertThat(kernelDigest)
                    .as("the kernel fingerprint is unchanged since the first release")
                    .isEqualTo(KeptKernels.FIRST_RELEASE);
            assertThat(train(KeptKernels.all().get(kernelDigest), setup)).isEqualTo(expected);
            assertThat(train(fingerprintedKernels(setup), setup)).isEqualTo(expected);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"raw_raw_gqa2", "softmoe_v3_senet", "raw_raw_gqa2" + SeparateDeviceMemoryTest.LORA})
    void shouldFingerprintEveryKernelThatANewRunUses(String variant) {
        RunSetup setup = SeparateDeviceMemoryTest.setup(variant, TrainSpec.Precision.BF16_MIXED);
        OnDevice.run(library -> assertThat(train(fingerprintedKernels(setup), setup))
                .isEqualTo(SeparateDeviceMemoryTest.train(library, library, setup)));
    }

    /**
     * Covers the features that SFT, DPO and GRPO add to pretraining: packed rows, weighted tokens and generation with a
     * KV cache.
     */
    @Test
    void shouldMatchTheArchivedKernelsInFineTuning() {
        assertMatchesArchivedKernels(
                KeptKernels.FINE_TUNING,
                Arithmetic.V1,
                VARIANTS.stream()
                        .map(variant ->
                                ParameterTable.of(SeparateDeviceMemoryTest.setup(variant, TrainSpec.Precision.FP32)
                                        .model()))
                        .toList());
    }

    /**
     * Llama and Qwen3 have the same kernel fingerprints as other models, but the older kernel sources do not support
     * them.
     */
    @Test
    void shouldMatchTheArchivedKernelsWithBiasesQkNormAndSplitEmbeddings() {
        ModelSpec llama = TestModels.small()
                .attentionBias(AttentionSpec.Bias.ALL)
                .feedForward(FeedForwardSpec.swiGlu(24, true))
                .build();
        ModelSpec qwen3 = TestModels.small()
                .attentionBias(AttentionSpec.Bias.NONE)
                .heads(4, 2)
                .headSize(24)
                .qkNorm(true)
                .build();

        assertMatchesArchivedKernels(
                KeptKernels.MODEL_FAMILIES,
                Arithmetic.V1,
                List.of(ParameterTable.of(llama), ParameterTable.of(qwen3, 20_000)));
    }

    @Test
    void shouldMatchTheArchivedKernelsWithSharedPrompts() {
        assertMatchesArchivedKernels(
                KeptKernels.SHARED_PROMPTS,
                Arithmetic.V2,
                List.of(TinyModels.table("raw_raw_gqa2"), TinyModels.table("softmoe_v3_senet")));
    }

    private static void assertMatchesArchivedKernels(
            String archivedDigest, Arithmetic arithmetic, List<ParameterTable> tables) {
        OnDevice.run(library -> {
            try (KernelLibrary archived =
                    KernelLibrary.open(Placement.HOST, KeptKernels.all().get(archivedDigest))) {
                for (ParameterTable table : tables) {
                    for (TrainSpec.Precision precision : TrainSpec.Precision.values()) {
                        assertThat(fineTune(library, table, precision, arithmetic))
                                .as("%s %s", table.spec(), precision)
                                .isEqualTo(fineTune(archived, table, precision, arithmetic));
                    }
                }
            }
        });
    }

    private static List<ByteBuffer> fineTune(
            KernelLibrary library, ParameterTable table, TrainSpec.Precision precision, Arithmetic arithmetic) {
        int[] tokens = IntStream.range(0, 32)
                .map(i ->
                        i % 11 == 0 ? MarkedToken.withExampleStart(MarkedToken.context(i)) : MarkedToken.target(7 * i))
                .toArray();
        TokenObjective objective = new TokenObjective() {
            @Override
            public LossGradients evaluate(TokenScores scores) {
                return new LossGradients(0, 1, scores.logProbs(), scores.entropies(), new double[0]);
            }

            @Override
            public boolean needsEntropy() {
                return true;
            }
        };
        FlatVectors gradient = FlatVectors.zeros(table);
        ByteBuffer logits = AlignedBuffers.allocate(DType.F32, 2L * table.spec().vocabSize());
        try (SteelDecoder decoder = new SteelDecoder(library, table, precision, arithmetic);
                DeviceVectors weights = decoder.bind(FlatVectors.initial(table, 3));
                DeviceVectors deviceGradient = decoder.bindWithoutLoading(gradient);
                KvCache first = decoder.cache(8);
                KvCache second = decoder.cache(8)) {
            decoder.forwardBackward(
                    MicroBatch.ofRows(tokens, 2),
                    weights,
                    objective,
                    new GradientTarget(deviceGradient, false, 1),
                    0,
                    SectionListener.NONE,
                    () -> false);
            int[] pair = IntStream.range(0, 32)
                    .map(i -> i % 16 < 6 ? MarkedToken.context(i % 16) : MarkedToken.target(i))
                    .toArray();
            decoder.forwardBackward(
                    MicroBatch.ofRows(pair, 2).withGroupSize(2),
                    weights,
                    objective,
                    new GradientTarget(deviceGradient, true, 1),
                    0,
                    SectionListener.NONE,
                    () -> false);
            decoder.prefill(new int[] {5, 9, 2}, weights, first, () -> false).close();
            decoder.copyCachePrefix(first, second, 2);
            decoder.prefill(new int[] {4, 8}, weights, second, () -> false).close();
            decoder.decodeStep(new int[] {1, 3}, weights, List.of(first, second), 2, logits, () -> false);
        }
        return Stream.concat(gradient.buffers().stream(), Stream.of(logits)).toList();
    }

    private static KernelSource fingerprintedKernels(RunSetup setup) {
        List<String> kernels = new ArrayList<>(
                TrainingKernels.of(setup.model(), setup.objective(), setup.arithmetic(), setup.sequenceLength()));
        kernels.add("cpu_capability");
        KernelSource all = KernelLibrary.kernelSource();
        Map<String, String> used = all.kernels(kernels);
        Map<String, Integer> callees = used.keySet().stream()
                .collect(Collectors.toMap(
                        name -> name, name -> all.kernels(List.of(name)).size()));
        // callees must be defined first, and they have fewer transitive callees than their callers
        String text = used.keySet().stream()
                .sorted(Comparator.comparing(callees::get))
                .map(used::get)
                .collect(Collectors.joining());
        return KernelSource.of(Map.of("named.ts", text));
    }

    private static String kernelDigest(KernelLibrary library, RunSetup setup) {
        return FingerprintItems.of(
                        library,
                        setup.model(),
                        setup.train(),
                        setup.objective(),
                        setup.sequenceLength(),
                        setup.arithmetic())
                .get("kernels");
    }

    private static List<Object> train(KernelSource kernels, RunSetup setup) throws Exception {
        KernelLibrary library = OnDevice.withKernels(kernels);
        return SeparateDeviceMemoryTest.train(library, library, setup);
    }
}
