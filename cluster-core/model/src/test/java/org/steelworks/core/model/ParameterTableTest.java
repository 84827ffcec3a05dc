package org.steelworks.core.model;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RopeSpec;
import org.steelworks.core.tensor.Shape;

class ParameterTableTest {
    private static ModelSpec steel(FeedForwardKind feedForward, MlpKind mlp, boolean tied) {
        int experts = feedForward == FeedForwardKind.RAW ? 1 : 6;
        return ModelSpec.builder()
                .vocabSize(151_936)
                .hiddenSize(1792)
                .layers(18)
                .maxPositions(32_768)
                .heads(32, 32)
                .feedForward(FeedForwardSpec.steel(feedForward, mlp, 1792, 4, experts, 1))
                .rope(RopeSpec.unscaled(1e6))
                .tied(tied)
                .build();
    }

    /** The parameter counts of Steel-LLM's modules at the published size. */
    @ParameterizedTest
    @CsvSource({
        "RAW, RAW, 819264768",
        "RAW, SENET, 833715456",
        "SOFTMOE_V1, RAW, 1036218732",
        "SOFTMOE_V1, SENET, 1122922860",
        "SOFTMOE_V2, RAW, 1036218624",
        "SOFTMOE_V2, SENET, 1122922752",
        "SOFTMOE_V3, RAW, 1036218642",
        "SOFTMOE_V3, SENET, 1122922770"
    })
    void shouldMatchSteelLlmParameterCounts(FeedForwardKind feedForward, MlpKind mlp, long parameters) {
        assertThat(ParameterTable.of(steel(feedForward, mlp, false)).elements()).isEqualTo(parameters);
    }

    @Test
    void shouldCountATiedHeadOnce() {
        assertThat(ParameterTable.of(steel(FeedForwardKind.SOFTMOE_V3, MlpKind.SENET, true))
                        .elements())
                .isEqualTo(850_653_458L);
    }

    @Test
    void shouldStorePhiInTheFp32VectorAndScoreInTheMatmulVector() {
        ParameterTable softMoeV3 = ParameterTable.of(steel(FeedForwardKind.SOFTMOE_V3, MlpKind.RAW, false));
        ParameterTable softMoeV2 = ParameterTable.of(steel(FeedForwardKind.SOFTMOE_V2, MlpKind.RAW, false));

        assertThat(softMoeV3.find("model.layers.0.mlp.phi").shape()).isEqualTo(Shape.of(1792, 6, 1));
        assertThat(softMoeV3.find("model.layers.0.mlp.phi").vector())
                .isEqualTo(
                        softMoeV3.find("model.layers.0.input_layernorm.weight").vector());
        assertThat(softMoeV2.find("model.layers.0.mlp.score").vector())
                .isEqualTo(softMoeV2
                        .find("model.layers.0.mlp.experts.5.down_proj.weight")
                        .vector());
    }
}
