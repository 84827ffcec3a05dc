package org.steelworks.core.testkit;

import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;

/** A default architecture for tests in which the model does not matter. */
public final class TestModels {
    private TestModels() {}

    /**
     * Returns a builder for a small Qwen2: vocabulary size 512, hidden size 64, 2 layers, 4 heads and 128 positions.
     */
    public static ModelSpec.Builder small() {
        return ModelSpec.builder()
                .vocabSize(512)
                .hiddenSize(64)
                .layers(2)
                .maxPositions(128)
                .heads(4, 4)
                .feedForward(FeedForwardSpec.steel(FeedForwardKind.RAW, MlpKind.RAW, 64, 4, 1, 1));
    }
}
