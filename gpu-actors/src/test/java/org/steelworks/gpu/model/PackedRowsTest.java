package org.steelworks.gpu.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.nio.FloatBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.TensorScope;

/** Tests sequence packing: examples packed into one row must give the same loss and gradients as separate rows. */
class PackedRowsTest {
    private static final int ROW_LENGTH = 48;
    private static final CausalLmLoss SUMMED_LOSS =
            new CausalLmLoss(MicroBatch.IGNORE_INDEX, TrainSpec.Loss.Normalize.TOKEN, 0, 0, 1);

    private static int[] example(int length, SplittableRandom random) {
        int[] tokens = IntStream.range(0, length)
                .map(i -> i < 3 ? MarkedToken.context(random.nextInt(500)) : MarkedToken.target(random.nextInt(500)))
                .toArray();
        tokens[0] = MarkedToken.withExampleStart(tokens[0]);
        return tokens;
    }

    private static int[] row(List<int[]> examples) {
        int[] row = new int[ROW_LENGTH];
        Arrays.fill(row, MarkedToken.padding(7));
        int offset = 0;
        for (int[] example : examples) {
            System.arraycopy(example, 0, row, offset, example.length);
            offset += example.length;
        }
        return row;
    }

    private static int[] concat(int[]... rows) {
        return Arrays.stream(rows).flatMapToInt(Arrays::stream).toArray();
    }

    private static MicroBatchLoss forwardBackward(
            SteelDecoder decoder, String variant, MicroBatch batch, FlatVectors gradient) {
        return decoder.forwardBackward(
                batch, TinyModels.weights(variant), SUMMED_LOSS, gradient, 0, SectionListener.NONE, () -> false);
    }

    @ParameterizedTest
    @ValueSource(strings = {"raw_raw", "raw_raw_gqa2", "softmoe_v1_raw"})
    void shouldMatchUnpackedLossAndGradients(String variant) {
        SplittableRandom random = new SplittableRandom(22);
        int[][] examples = IntStream.of(11, 20, 9, 30, 5)
                .mapToObj(length -> example(length, random))
                .toArray(int[][]::new);
        MicroBatch packed = MicroBatch.ofRows(
                concat(
                        row(List.of(examples).subList(0, 3)),
                        row(List.of(examples).subList(3, 5))),
                2);

        OnDevice.run(library -> {
            FlatVectors packedGradient = FlatVectors.zeros(TinyModels.table(variant));
            FlatVectors singleGradient = FlatVectors.zeros(packedGradient.table());
            float[][] sums = new float[singleGradient.buffers().size()][];
            try (SteelDecoder decoder = new SteelDecoder(library, packedGradient.table(), TrainSpec.Precision.FP32)) {
                MicroBatchLoss actual = forwardBackward(decoder, variant, packed, packedGradient);
                double loss = 0;
                long targets = 0;
                for (int[] example : examples) {
                    MicroBatchLoss singleLoss = forwardBackward(
                            decoder, variant, MicroBatch.ofRows(row(List.of(example)), 1), singleGradient);
                    loss += singleLoss.sum();
                    targets += singleLoss.targetCount();
                    for (int i = 0; i < sums.length; i++) {
                        sums[i] = plus(sums[i], singleGradient.buffers().get(i).asFloatBuffer());
                    }
                }
                assertThat(actual.targetCount()).isEqualTo(targets).isEqualTo(75 - 5 * 3);
                assertThat(actual.sum()).isCloseTo(loss, within(1e-4 * loss));
                for (int i = 0; i < sums.length; i++) {
                    FloatBuffer values = packedGradient.buffers().get(i).asFloatBuffer();
                    double maxMagnitude = IntStream.range(0, sums[i].length)
                            .mapToDouble(k -> Math.abs(values.get(k)))
                            .max()
                            .orElse(0);
                    for (int k = 0; k < sums[i].length; k++) {
                        assertThat(values.get(k)).isCloseTo(sums[i][k], within((float) (1e-5 * maxMagnitude)));
                    }
                }
            }
        });
    }

    private static float[] plus(float[] sums, FloatBuffer more) {
        float[] result = new float[more.remaining()];
        for (int i = 0; i < result.length; i++) {
            result[i] = more.get(i) + (sums == null ? 0 : sums[i]);
        }
        return result;
    }

    @Test
    void shouldComputeAttentionSegmentsAndPositions() {
        SplittableRandom random = new SplittableRandom(1);
        int[] packed = row(List.of(example(11, random), example(20, random)));
        int[] single = row(List.of(example(6, random)));
        RowLayout layout = MicroBatch.ofRows(concat(packed, single), 2).layout();

        assertThat(layout.length()).isEqualTo(32);
        assertThat(layout.isPacked()).isTrue();
        assertThat(layout.segments(false)).containsExactly(0, 0, 11, 0, 11, 0, 11, 31, 11, 31, 1, 0, 6, 0, 6);
        assertThat(layout.segments(true)).endsWith(1, 0, 6, 0, 6, 1, 6, 32, 0, 6);
        assertThat(Arrays.copyOfRange(layout.positionIds(), 9, 13)).containsExactly(9, 10, 0, 1);
        assertThat(Arrays.copyOfRange(layout.positionIds(), 30, 40)).containsExactly(19, 20, 0, 1, 2, 3, 4, 5, 6, 7);
    }

    /** Unsegmented attention keeps the exact results and the speed of pretraining batches. */
    @Test
    void shouldSegmentAttentionOnlyIfNeeded() {
        SplittableRandom random = new SplittableRandom(2);
        MicroBatch padded = MicroBatch.ofRows(row(List.of(example(13, random))), 1);
        MicroBatch packed = MicroBatch.ofRows(row(List.of(example(13, random), example(9, random))), 1);
        MicroBatch full = MicroBatch.ofRows(example(16, random), 1);

        OnDevice.run(library -> {
            assertThat(isSegmented(library, "raw_raw", padded)).isFalse();
            assertThat(isSegmented(library, "raw_raw", packed)).isTrue();
            assertThat(isSegmented(library, "softmoe_v3_senet", padded)).isTrue();
            assertThat(isSegmented(library, "softmoe_v3_senet", full)).isFalse();
        });
    }

    private static boolean isSegmented(KernelLibrary library, String variant, MicroBatch batch) {
        try (Network network =
                        new Network(library, TinyModels.table(variant), TrainSpec.Precision.FP32, Arithmetic.NEWEST);
                TensorScope scope = new TensorScope()) {
            return ((DecoderLayer.PositionInfo) network.positionInfo(batch, scope)).segments() != null;
        }
    }
}
