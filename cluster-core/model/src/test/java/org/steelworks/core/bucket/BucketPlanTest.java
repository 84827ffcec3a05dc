package org.steelworks.core.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RopeSpec;

class BucketPlanTest {
    /** Returns the parameter table of Llama 3 70B with the given number of layers. */
    private static ParameterTable model(int layers) {
        return ParameterTable.of(ModelSpec.builder()
                .vocabSize(128_256)
                .hiddenSize(8192)
                .layers(layers)
                .maxPositions(8192)
                .heads(64, 8)
                .feedForward(FeedForwardSpec.swiGlu(28_672))
                .rmsNormEps(1e-5)
                .rope(RopeSpec.unscaled(5e5))
                .build());
    }

    @Test
    void shouldSupportSeventyBillionParameters() {
        // 70.55 billion parameters divided by 2^20, plus partial buckets at the ends of vectors.
        assertThat(BucketPlan.of(model(80)).size()).isBetween(67_285, 67_700);
    }

    @Test
    void shouldRejectAModelWithTooManyBuckets() {
        assertThatThrownBy(() -> BucketPlan.of(model(200)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("131072 at most");
    }
}
