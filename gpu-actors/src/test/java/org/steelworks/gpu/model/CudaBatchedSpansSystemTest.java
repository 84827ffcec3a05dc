package org.steelworks.gpu.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.StandIn;
import org.steelworks.gpu.kernel.KernelLibrary;

/** Tests the general block's batches of spans on a GPU: their gradients, and their launches. */
@Tag("cuda")
class CudaBatchedSpansSystemTest {
    private static final int TOKENS = 4096;

    /** bf16 has 8 bits, and a gradient passes about 50 roundings. A window that is one key short differs by 0.3. */
    private static final double BF16_ROUNDING = 0.06;

    @ParameterizedTest
    @CsvSource({"STOCK, FP32", "STOCK, BF16_MIXED", "FUSED, FP32"})
    void shouldGiveTheGradientsOfSeparateSpans(TrainSpec.Kernels set, TrainSpec.Precision precision) {
        double tolerance = precision == TrainSpec.Precision.FP32 ? BatchedSpansTest.FP32_ROUNDING : BF16_ROUNDING;

        OnDevice.gpu(set).run(library -> BatchedSpansTest.checkAgainstSeparateSpans(library, precision, tolerance));
    }

    /** The layers are those of Gemma 3, Qwen3.5 and LFM2. The micro-batches have about the same number of tokens. */
    @ParameterizedTest
    @CsvSource({"SLIDING_ATTENTION", "LINEAR_ATTENTION", "CONV"})
    @StandIn.OnlyCounting
    void shouldNotLaunchMoreForMoreExamples(LayerType type) {
        ModelSpec model = BatchedSpansTest.MODEL.toBuilder()
                .maxPositions(2 * TOKENS)
                .headSize(256)
                .window(512)
                .blocks(BlockSpec.builder()
                        .layerTypes(List.of(type, type, type, LayerType.FULL_ATTENTION))
                        .convTaps(4)
                        .deltaRule(new BlockSpec.DeltaRule(1, 2, 8, 8))
                        .build())
                .build();
        List<IntFunction<MicroBatch>> layouts = List.of(
                count -> BatchedSpansTest.packed(4, lengths(count, TOKENS / count, 0)),
                count -> BatchedSpansTest.packed(4, lengths(count, TOKENS / count, 0.9)),
                // the answers to one prompt, and pairs
                count -> BatchedSpansTest.answers(count, new int[] {100}, lengths(count, TOKENS / count, 0.9)),
                count -> BatchedSpansTest.answers(
                        2, lengths(count / 2, TOKENS / count, 0.5), lengths(count, TOKENS / count / 2, 0.5)));

        OnDevice.gpu(TrainSpec.Kernels.STOCK).run(library -> {
            for (IntFunction<MicroBatch> layout : layouts) {
                long few = launches(library, model, layout.apply(8));
                assertThat(launches(library, model, layout.apply(64))).isBetween(1L, few * 3 / 2);
            }
        });
    }

    /** Returns lengths that differ from the mean by up to the given share of it. */
    private static int[] lengths(int count, int mean, double spread) {
        return new Random(count)
                .doubles(count, -1, 1)
                .mapToInt(offset -> (int) (mean * (1 + spread * offset)))
                .toArray();
    }

    private static long launches(KernelLibrary library, ModelSpec model, MicroBatch batch) {
        StandIn.resetCounters();
        BatchedSpansTest.gradient(library, model, TrainSpec.Precision.BF16_MIXED, Arithmetic.NEWEST, batch);
        return StandIn.stats().launches("");
    }
}
