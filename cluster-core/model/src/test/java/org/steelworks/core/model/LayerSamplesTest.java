package org.steelworks.core.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.spec.LayerType.CONV;
import static org.steelworks.core.spec.LayerType.FULL_ATTENTION;
import static org.steelworks.core.spec.LayerType.LINEAR_ATTENTION;
import static org.steelworks.core.spec.LayerType.SLIDING_ATTENTION;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;

/** Tests the samples and the FLOPs of a model whose layers differ. */
class LayerSamplesTest {
    private static final ModelSpec MODEL = ModelSpec.builder()
            .vocabSize(50)
            .hiddenSize(8)
            .layers(6)
            .maxPositions(64)
            .heads(2, 1)
            .window(4)
            .feedForward(FeedForwardSpec.swiGlu(12))
            .blocks(BlockSpec.builder()
                    .layerTypes(List.of(
                            LINEAR_ATTENTION,
                            LINEAR_ATTENTION,
                            LINEAR_ATTENTION,
                            CONV,
                            SLIDING_ATTENTION,
                            FULL_ATTENTION))
                    .convTaps(3)
                    .deltaRule(new BlockSpec.DeltaRule(1, 2, 3, 5))
                    .paddingRow(49)
                    .build())
            .build();

    /** Layers 3 to 5 are readers. */
    private static final ModelSpec SHARING = MODEL.toBuilder()
            .blocks(BlockSpec.builder()
                    .layerTypes(List.of(SLIDING_ATTENTION, SLIDING_ATTENTION, FULL_ATTENTION))
                    .fullHeadSize(8)
                    .sharedKeys(new BlockSpec.SharedKeys(3, true))
                    .layerInputs(new BlockSpec.LayerInputs(2, 1_000_000))
                    .build())
            .build();

    @Test
    void aSampleHasAProducerAndAWideReaderOfEachType() {
        ModelSpec sample = LayerSamples.oneOfEachType(SHARING);

        assertThat(IntStream.range(0, sample.layers()).map(sample::keySource)).containsExactly(0, 1, 0, 1);
        assertThat(IntStream.range(0, sample.layers()).map(sample::innerSizeOf)).containsExactly(12, 12, 24, 24);
        assertThat(sample.blocks().layerInputs()).isEqualTo(new BlockSpec.LayerInputs(2, 0));
        assertThat(LayerSamples.oneOfEachType(sample)).isEqualTo(sample);
    }

    @Test
    void theLayersOfOneTypeAreAlikeAndHaveItsMeanWidth() {
        ModelSpec model =
                SHARING.toBuilder().feedForward(FeedForwardSpec.swiGlu(128)).build();
        ModelSpec sample = LayerSamples.ofType(model, SLIDING_ATTENTION, 5, 10);

        assertThat(IntStream.range(0, 5).filter(sample::readsKeys)).isEmpty();
        assertThat(IntStream.range(0, 5).map(sample::innerSizeOf)).containsOnly(192);
    }

    /**
     * Full attention has twice the weights and products of the small heads. A reader lacks a third of those weights,
     * and has twice the MLP. Each layer has 32 weights for its own input, and 16 in the projection of the context.
     */
    @Test
    void theFlopsFollowEachLayersHeadsWidthAndKeys() {
        int attention = 2 * 192 + 384 + 2 * 128 + 256;

        assertThat(FlopCount.ofSequence(SHARING, 10))
                .isEqualTo(6.0 * (10 * (attention + 9 * 288 + 6 * (32 + 16) + 400) + 4 * 512 + 2 * 1600));
    }

    @Test
    void samplesHaveTheTypesThatTheFirstLayersLack() {
        assertThat(LayerSamples.commonestType(MODEL)).isEqualTo(LINEAR_ATTENTION);
        assertThat(LayerSamples.mean(MODEL, type -> type == LINEAR_ATTENTION ? 6 : 12))
                .isEqualTo(9);
        assertThat(LayerSamples.counts(LayerSamples.oneOfEachType(MODEL)))
                .isEqualTo(Map.of(LINEAR_ATTENTION, 1, CONV, 1, SLIDING_ATTENTION, 1, FULL_ATTENTION, 1));
        ModelSpec attention = LayerSamples.ofType(MODEL, FULL_ATTENTION, 2, 10);
        assertThat(LayerSamples.counts(attention)).isEqualTo(Map.of(FULL_ATTENTION, 2));
        assertThat(attention.blocks().paddingRow()).isLessThan(10);
    }

    @Test
    void aSampleOfLayersWithoutAnAdapterStillHasABackwardPass() {
        ModelSpec adapted = MODEL.withLora(new LoraSpec(2, 2, List.of("model.layers.5.self_attn.q_proj")));

        for (LayerType type : LayerType.values()) {
            ModelSpec sample = LayerSamples.ofType(adapted, type, 1, 10);
            assertThat(ParameterTable.of(sample).parameters()).as("%s", type).hasSize(2);
        }
    }

    /**
     * Ten tokens take 6 FLOPs for each multiplication. The MLP has 288 weights and the head 400. Attention has 192
     * weights, and two products of width 8 for 50 pairs, or for 32 within the window. The delta rule has 8 x (16 + 10 +
     * 2 + 2) + 80 weights, and three products with a memory of 30 elements. The convolution has 256 weights.
     */
    @ParameterizedTest
    @CsvSource({"FULL_ATTENTION, 192, 800", "SLIDING_ATTENTION, 192, 512", "LINEAR_ATTENTION, 320, 900", "CONV, 256, 0"
    })
    void eachTypeHasItsOwnFlops(LayerType type, int weights, int coreProducts) {
        assertThat(FlopCount.ofSequence(LayerSamples.ofType(MODEL, type, 1, 50), 10))
                .isEqualTo(6.0 * (10 * (weights + 288 + 400) + coreProducts));
    }

    @Test
    void theFlopsOfAModelAreThoseOfAllItsLayers() {
        assertThat(FlopCount.ofSequence(MODEL, 10))
                .isEqualTo(6.0 * (10 * (2 * 192 + 3 * 320 + 256 + 6 * 288 + 400) + 800 + 512 + 3 * 900));
    }
}
