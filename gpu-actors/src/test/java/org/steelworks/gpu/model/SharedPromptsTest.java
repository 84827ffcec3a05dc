package org.steelworks.gpu.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.nio.FloatBuffer;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.SharedPrefixPasses;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.objective.DpoLoss;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.TensorScope;

class SharedPromptsTest {
    private static final int PAD = MarkedToken.padding(0);

    private static int target(int id) {
        return MarkedToken.target(id);
    }

    /** A pair with the prompt 1 2 3, a pair whose prompt is one token, and a pair whose prompts differ in their second token. */
    private static MicroBatch preferencePairs() {
        int[][] rows = {
            {1, 2, 3, target(4), target(5)},
            {1, 2, 3, target(6), PAD},
            {7, target(8), PAD, PAD, PAD},
            {7, target(9), 10, target(11), PAD},
            {1, 12, 3, target(13), PAD},
            {1, 14, 3, target(15), PAD}
        };
        return MicroBatch.ofRows(
                Arrays.stream(rows).flatMapToInt(Arrays::stream).toArray(), rows.length);
    }

    @Test
    void sharedPrefixIsStoredOnceAndAnswerPositionIdsFollowIt() {
        MicroBatch preferencePairs = preferencePairs().withGroupSize(2);
        SharedPrompts shared = SharedPrompts.of(preferencePairs);
        MicroBatch row = shared.row(preferencePairs);

        assertThat(IntStream.range(0, row.length()).mapToLong(row::id).toArray())
                .containsExactly(1, 2, 3, 4, 3, 7, 7, 9, 10, 1, 12, 3, 14, 3);
        assertThat(shared.positionIds(preferencePairs)).containsExactly(0, 1, 2, 3, 2, 0, 0, 1, 2, 0, 1, 2, 1, 2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"raw_raw_gqa2", "softmoe_v1_raw", "raw_senet", "softmoe_v3_senet"})
    void prefixSharingMatchesTheGradientOfSeparateRows(String variant) {
        OnDevice.run(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, TinyModels.table(variant), TrainSpec.Precision.FP32);
                    DeviceVectors weights = decoder.bind(FlatVectors.initial(decoder.table(), 5))) {
                long openTensorsBefore = library.memory().openTensors();
                FlatVectors expected = gradient(decoder, weights, preferencePairs());
                FlatVectors actual =
                        gradient(decoder, weights, preferencePairs().withGroupSize(2));

                assertThat(library.memory().openTensors()).isEqualTo(openTensorsBefore);
                assertSameGradient(actual, expected);
            }
        });
    }

    /** Three examples that start with 1 2, of which one has two answers, and an example without targets. */
    private static MicroBatch examples() {
        int start = MarkedToken.withExampleStart(1);
        int[][] rows = {
            {start, 2, 3, target(4), 5, start, 2, 6, 7, target(8), target(9)},
            {start, 20, start, 2, 3, target(10), 11, target(12), PAD, PAD, PAD}
        };
        return MicroBatch.ofExamples(
                Arrays.stream(rows).flatMapToInt(Arrays::stream).toArray(), rows.length);
    }

    @Test
    void sftComputesThePrefixOnceWithoutPaddingAndLogitsOnlyForTargets() {
        OnDevice.run(library -> {
            var table = TinyModels.table("raw_raw");
            MicroBatch examples = examples();
            try (Network network = new Network(library, table, TrainSpec.Precision.FP32, Arithmetic.V4);
                    Network older = new Network(library, table, TrainSpec.Precision.FP32, Arithmetic.V3);
                    TensorScope scope = new TensorScope()) {
                Network.PreparedBatch prepared =
                        network.prepareForLoss(examples, SharedPrefixPasses.SUM, 5, false, scope);

                assertThat(IntStream.range(0, prepared.batch().tokenCount())
                                .mapToLong(prepared.batch()::id)
                                .toArray())
                        .containsExactly(1, 2, 3, 6, 7, 8, 3, 10, 11);
                assertThat(prepared.targetTokens().outputIndices()).containsExactly(2, 4, 5, 6, 8);
                assertThat(older.prepareForLoss(examples, SharedPrefixPasses.SUM, 5, true, scope)
                                .batch())
                        .isSameAs(examples);
            }
        });
    }

    @Test
    void sftDoesNotShareAPrefixThatSavesAlmostNothing() {
        int[] tokens =
                IntStream.range(0, 80).map(i -> i % 40 < 2 ? 1 : target(i)).toArray();

        assertThat(SharedPrompts.ofExamples(MicroBatch.ofExamples(tokens, 2)).segments())
                .containsExactly(0, 0, 39, 0, 39, 0, 39, 78, 39, 78);
    }

    @ParameterizedTest
    @ValueSource(strings = {"raw_raw_gqa2", "softmoe_v1_raw", "raw_senet", "softmoe_v3_senet"})
    void sftMatchesTheLossAndGradientOfSeparateExamples(String variant) {
        OnDevice.run(library -> {
            var table = TinyModels.table(variant);
            FlatVectors weights = TinyModels.weights(variant);
            FlatVectors expected = FlatVectors.zeros(table);
            FlatVectors actual = FlatVectors.zeros(table);
            try (SteelDecoder separate = new SteelDecoder(library, table, TrainSpec.Precision.FP32, Arithmetic.V1);
                    SteelDecoder shared = new SteelDecoder(library, table, TrainSpec.Precision.FP32, Arithmetic.V4);
                    DeviceVectors bound = shared.bind(weights)) {
                double loss = sftLoss(separate, weights, expected);

                // The tolerances cover a different fp32 summation order.
                assertThat(sftLoss(shared, weights, actual)).isCloseTo(loss, withinPercentage(1e-3));
                assertThat(shared.loss(examples(), bound, SharedPrefixPasses.SUM, () -> false)
                                .value())
                        .isCloseTo(loss, withinPercentage(1e-3));
                assertSameGradient(actual, expected);
            }
        });
    }

    private static double sftLoss(SteelDecoder decoder, FlatVectors weights, FlatVectors gradient) {
        return decoder.forwardBackward(
                        examples(), weights, SharedPrefixPasses.SUM, gradient, 1, SectionListener.NONE, () -> false)
                .value();
    }

    private static void assertSameGradient(FlatVectors actual, FlatVectors expected) {
        for (Parameter parameter : expected.table().parameters()) {
            FloatBuffer expectedValues = expected.bytes(parameter).asFloatBuffer();
            FloatBuffer actualValues = actual.bytes(parameter).asFloatBuffer();
            double squaredError = 0;
            double squaredNorm = 0;
            for (int i = 0; i < expectedValues.limit(); i++) {
                squaredError += Math.pow(actualValues.get(i) - expectedValues.get(i), 2);
                squaredNorm += Math.pow(expectedValues.get(i), 2);
            }
            // The tolerance covers a different fp32 summation order. The absolute term covers gradients that
            // cancel to nearly zero.
            assertThat(Math.sqrt(squaredError)).as(parameter.name()).isLessThan(1e-4 * Math.sqrt(squaredNorm) + 1e-7);
        }
    }

    private static FlatVectors gradient(SteelDecoder decoder, DeviceVectors weights, MicroBatch rows) {
        FlatVectors gradient = FlatVectors.zeros(decoder.table());
        DpoLoss loss = new DpoLoss(new ObjectiveSpec.Dpo(0.1, 0, false, 0.5, "", true), new double[rows.batch()]);
        try (DeviceVectors deviceGradient = decoder.bindWithoutLoading(gradient)) {
            decoder.forwardBackward(
                    rows,
                    weights,
                    loss,
                    new GradientTarget(deviceGradient, false, 1),
                    1,
                    SectionListener.NONE,
                    () -> false);
        }
        return gradient;
    }
}
