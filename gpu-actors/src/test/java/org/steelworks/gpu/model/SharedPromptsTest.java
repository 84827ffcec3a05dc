package org.steelworks.gpu.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.FloatBuffer;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.objective.DpoLoss;
import org.steelworks.gpu.tensor.FlatVectors;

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
                for (Parameter parameter : decoder.table().parameters()) {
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
                    assertThat(Math.sqrt(squaredError))
                            .as(parameter.name())
                            .isLessThan(1e-4 * Math.sqrt(squaredNorm) + 1e-7);
                }
            }
        });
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
