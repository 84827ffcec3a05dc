package org.steelworks.gpu.generate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.core.spec.TrainSpec.Precision.BF16_MIXED;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.AttentionSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.cache.KvCache;
import org.steelworks.gpu.fixture.EditedKernels;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.StandIn;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.selftest.SelfTest;
import org.steelworks.gpu.selftest.SelfTestCase;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.Placement;

/** Tests text generation on a GPU: numerical results, kernel launch counts and memory use. */
@Tag("cuda")
class CudaGenerationSystemTest {
    private static final ModelSpec TINY = ModelSpec.builder()
            .tied(true)
            .vocabSize(128)
            .hiddenSize(64)
            .layers(2)
            .maxPositions(2048)
            .initializerRange(0.1)
            .heads(6, 2)
            .headSize(32)
            .feedForward(FeedForwardSpec.swiGlu(64))
            .build();
    /** The layers of Llama 3.1 8B. The smaller vocabulary saves host memory without changing the launch count. */
    private static final ModelSpec LARGE = ModelSpec.builder()
            .family("llama")
            .attentionBias(AttentionSpec.Bias.NONE)
            .vocabSize(16_384)
            .hiddenSize(4096)
            .layers(32)
            .maxPositions(8192)
            .heads(32, 8)
            .feedForward(FeedForwardSpec.swiGlu(14_336))
            .build();

    private static final int BATCH_SIZE = 4;

    @AfterEach
    void restoreGpu() {
        StandIn.restore();
    }

    /** fp32 differs in summation order. bf16 is rounded at different points, by up to 0.4 % each time. */
    @ParameterizedTest
    @CsvSource({"FP32, 1e-5", "BF16_MIXED, 0.03"})
    void shouldMatchCpuLogProbsAndLogitsWithChunkedPrefill(TrainSpec.Precision precision, double tolerance) {
        List<List<float[]>> results = new ArrayList<>();
        for (Placement placement : List.of(Placement.HOST, Placement.CUDA)) {
            withModel(placement, precision, tinyWeights(1), (network, weights) -> {
                TorchDecoder decoder = new TorchDecoder(network, weights, 0);
                int[] prompt = tokens(1, 1100);
                List<TopLogProbs> scores =
                        decoder.prefillAll(prompt, 1, () -> false).promptLogProbs();
                float[] logProbs = new float[scores.size()];
                IntStream.range(0, logProbs.length)
                        .forEach(i -> logProbs[i] = (float) scores.get(i).logProb());
                results.add(List.of(logProbs, unbatchedLogits(decoder, prompt)));
            });
        }
        for (int i = 0; i < 2; i++) {
            assertThat(relativeError(results.get(1).get(i), results.get(0).get(i)))
                    .isLessThan(tolerance);
        }
    }

    /** Sequences of many sizes start and finish, so the KV pool grows, reuses gaps and compacts. */
    @Test
    void shouldStayBitExactAsOtherSequencesStartAndFinish() {
        withModel(Placement.CUDA, BF16_MIXED, tinyWeights(1), (network, weights) -> {
            TorchDecoder decoder = new TorchDecoder(network, weights, 0);
            Random random = new Random(1);
            List<int[]> prompts = IntStream.range(0, 30)
                    .mapToObj(i -> tokens(i, 1 + random.nextInt(5 + 4 * i)))
                    .toList();
            List<float[]> expected = prompts.stream()
                    .map(prompt -> unbatchedLogits(decoder, prompt))
                    .toList();
            List<SequenceState> active = new ArrayList<>();
            for (int[] prompt : prompts) {
                active.add(prefilled(decoder, prompt));
                if (active.size() == 2 * BATCH_SIZE) {
                    List<SequenceState> finishing = Stream.generate(() -> active.remove(random.nextInt(active.size())))
                            .limit(1 + random.nextInt(BATCH_SIZE))
                            .toList();
                    List<float[]> logits = decoder.step(finishing, new int[finishing.size()], BATCH_SIZE);
                    for (int row = 0; row < finishing.size(); row++) {
                        assertThat(logits.get(row))
                                .isEqualTo(expected.get(
                                        prompts.indexOf(finishing.get(row).tokens())));
                    }
                    finishing.forEach(decoder::finish);
                }
            }
            active.forEach(decoder::discard);
        });
    }

    @Test
    void shouldCacheOnlyWholePrefixChunksAndStayBitExact() {
        withModel(Placement.CUDA, BF16_MIXED, tinyWeights(1), (network, weights) -> {
            TorchDecoder decoder =
                    new TorchDecoder(network, weights, network.decoding().cacheBytes(1024));
            float[] first = decoder.prefillAll(tokens(1, 1030), -1, () -> false).logits();
            SequenceState again = decoder.open(tokens(1, 1030), 1030, -1);
            Decoder.PrefillResult rest = decoder.prefill(again, List.of(), () -> false);

            assertThat(rest.tokens()).isEqualTo(6);
            assertThat(rest.logits()).isEqualTo(first);
            decoder.discard(again);
            decoder.clear();
        });
    }

    /** The enlarged KV pool needs 98 MiB for each of its two layers, so allocation fails at the second layer. */
    @Test
    @Tag("stand-in")
    void shouldKeepExistingKvCachesAfterOutOfMemory() {
        withModel(Placement.CUDA, BF16_MIXED, tinyWeights(1), (network, weights) -> {
            TorchDecoder decoder = new TorchDecoder(network, weights, 0);
            float[] expected = unbatchedLogits(decoder, tokens(1, 20));
            SequenceState active = prefilled(decoder, tokens(1, 20));
            double before = StandIn.stats().get("device bytes");
            StandIn.configure(StandIn.H800_CAPABILITY, (long) before + (150 << 20));

            assertThatThrownBy(() -> network.cache(200_000)).hasStackTraceContaining("out of memory");
            assertThat(StandIn.stats().get("device bytes")).isLessThanOrEqualTo(before);
            assertThat(decoder.step(List.of(active), new int[1], BATCH_SIZE).get(0))
                    .isEqualTo(expected);
            decoder.discard(active);
        });
    }

    @Test
    void shouldRefreshTheTiedLmHeadAfterAWeightUpdate() {
        FlatVectors hostWeights = tinyWeights(1);
        FlatVectors updated = tinyWeights(2);
        withModel(Placement.CUDA, BF16_MIXED, hostWeights, (network, weights) -> {
            TorchDecoder decoder = new TorchDecoder(network, weights, 0);
            float[] before = unbatchedLogits(decoder, tokens(1, 5));
            for (int v = 0; v < hostWeights.buffers().size(); v++) {
                hostWeights.bytes(v).put(updated.bytes(v));
            }
            weights.markStale();
            weights.load();
            try (DeviceVectors fresh = network.bind(updated)) {
                assertThat(unbatchedLogits(decoder, tokens(1, 5)))
                        .isNotEqualTo(before)
                        .isEqualTo(unbatchedLogits(new TorchDecoder(network, fresh, 0), tokens(1, 5)));
            }
        });
    }

    /** The injected error is below 1 %, so the comparison with the CPU does not catch it. */
    @Test
    void shouldFailTheSelfTestIfAKernelIsNotBatchInvariant() {
        OnDevice.run(cpu -> {
            try (KernelLibrary gpu = new EditedKernels()
                    .replace(
                            "pool_flash",
                            "return out",
                            "return torch.mul(out, 1. + int(torch.max(torch.cpu(bounds[2]))) / 5e4)")
                    .open(Placement.CUDA)) {
                assertThatThrownBy(() -> SelfTest.requirePass(
                                cpu, gpu, SelfTestCase.all(BF16_MIXED).get(0)))
                        .hasMessageContaining("depend on the other sequences");
            }
        });
    }

    /** transformers 4.51 launches 1,365 kernels for this decode step. */
    @Test
    @StandIn.OnlyCounting
    void aLargeModelStaysWithinItsLaunches() {
        withModel(Placement.CUDA, BF16_MIXED, zeroWeights(LARGE, DType.BF16), (network, weights) -> {
            TorchDecoder decoder = new TorchDecoder(network, weights, 0);
            StandIn.Stats decodeStepStats = decodeStepStats(decoder, 32);
            assertThat(decodeStepStats.launches("")).isLessThanOrEqualTo(1365);
            assertThat(decodeStepStats.launches("flash_fwd")).isEqualTo(LARGE.layers());
            assertThat(decodeStepStats.launches("splitkv")).isZero();

            StandIn.resetCounters();
            decoder.prefillAll(new int[2048], -1, () -> false);
            assertThat(StandIn.stats().launches("")).isLessThanOrEqualTo(2500);
        });
    }

    @Test
    @StandIn.OnlyCounting
    void aTiedHeadAddsNoLaunchToAStep() {
        List<Long> launches = new ArrayList<>();
        for (boolean tied : List.of(false, true)) {
            FlatVectors hostWeights = zeroWeights(TINY.toBuilder().tied(tied).build(), DType.BF16);
            withModel(
                    Placement.CUDA,
                    BF16_MIXED,
                    hostWeights,
                    (network, weights) -> launches.add(decodeStepStats(new TorchDecoder(network, weights, 0), 1)
                            .launches("")));
        }
        assertThat(launches.get(1)).isPositive().isEqualTo(launches.get(0));
    }

    @ParameterizedTest
    @EnumSource
    @StandIn.OnlyCounting
    void thePlannedMemorySuffices(TrainSpec.Precision precision) {
        ModelSpec model = LARGE.toBuilder()
                .layers(8)
                .tied(true)
                .feedForward(FeedForwardSpec.swiGlu(4096))
                .build();
        withModel(
                Placement.CUDA,
                precision,
                zeroWeights(model, precision == BF16_MIXED ? DType.BF16 : DType.F32),
                (network, weights) -> {
                    int positions = 40_000;
                    long kvCacheBytes = network.decoding().cacheBytes(positions);
                    long plannedBytes =
                            kvCacheBytes + network.decoding().workingBytes(8, model.maxPositions(), kvCacheBytes);
                    StandIn.configure(
                            StandIn.H800_CAPABILITY, (long) StandIn.stats().get("device bytes") + plannedBytes);
                    TorchDecoder decoder = new TorchDecoder(network, weights, 0);
                    Random random = new Random(1);
                    List<SequenceState> active = new ArrayList<>();
                    for (int request = 0; request < 25; request++) {
                        int length = 1 + random.nextInt(model.maxPositions() - 1);
                        while (active.stream()
                                                .map(sequence -> sequence.cache)
                                                .mapToInt(KvCache::capacity)
                                                .sum()
                                        + length
                                >= positions) {
                            decoder.discard(active.remove(random.nextInt(active.size())));
                        }
                        active.add(prefilled(decoder, new int[length]));
                    }
                    assertThat(decoder.step(active, new int[active.size()], active.size()))
                            .hasSameSizeAs(active);
                    active.forEach(decoder::discard);
                });
    }

    /** Also checks that the body leaves no tensor open. */
    private static void withModel(
            Placement placement,
            TrainSpec.Precision precision,
            FlatVectors hostWeights,
            BiConsumer<SteelDecoder, DeviceVectors> body) {
        OnDevice.run(placement, library -> {
            try (SteelDecoder network = new SteelDecoder(library, hostWeights.table(), precision);
                    DeviceVectors weights = network.bind(hostWeights)) {
                long openTensorsBefore = library.memory().openTensors();
                body.accept(network, weights);
                assertThat(library.memory().openTensors()).isEqualTo(openTensorsBefore);
            }
        });
    }

    private static FlatVectors tinyWeights(long seed) {
        return FlatVectors.initial(ParameterTable.of(TINY), seed);
    }

    private static FlatVectors zeroWeights(ModelSpec model, DType matrixDtype) {
        ByteBuffer zeros = AlignedBuffers.allocate(1 << 16);
        return FlatVectors.repeating(ParameterTable.of(model), matrixDtype, zeros);
    }

    private static int[] tokens(long seed, int count) {
        return new Random(seed).ints(count, 0, TINY.vocabSize()).toArray();
    }

    /** Prefills a sequence with capacity for one more token. */
    private static SequenceState prefilled(TorchDecoder decoder, int[] prompt) {
        SequenceState sequence = decoder.open(prompt, prompt.length + 1, -1);
        while (sequence.cache.length() < prompt.length) {
            decoder.prefill(sequence, List.of(), () -> false);
        }
        return sequence;
    }

    /** Returns the logits of one decode step after the prompt, with no other sequence in the batch. */
    private static float[] unbatchedLogits(TorchDecoder decoder, int[] prompt) {
        try (SequenceState sequence = prefilled(decoder, prompt)) {
            float[] logits =
                    decoder.step(List.of(sequence), new int[1], BATCH_SIZE).get(0);
            assertThat(logits).doesNotContain(Float.NaN);
            return logits;
        }
    }

    private static StandIn.Stats decodeStepStats(TorchDecoder decoder, int rows) {
        SequenceState[] active = new SequenceState[rows];
        Arrays.setAll(active, row -> prefilled(decoder, new int[500 + row]));
        StandIn.resetCounters();
        decoder.step(List.of(active), new int[rows], rows);
        List.of(active).forEach(decoder::discard);
        return StandIn.stats();
    }

    /** The L2 error relative to the norm of the expected values. */
    private static double relativeError(float[] actual, float[] expected) {
        double difference = 0;
        double norm = 0;
        for (int i = 0; i < expected.length; i++) {
            difference += Math.pow(actual[i] - expected[i], 2);
            norm += Math.pow(expected[i], 2);
        }
        return Math.sqrt(difference / norm);
    }
}
