package org.steelworks.eval.inference;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.Placement;

class TorchBackendTest {
    /** The LM head is large enough to be converted to bf16 in several pieces. */
    private static final ModelSpec MODEL = ModelSpec.builder()
            .vocabSize(9000)
            .hiddenSize(32)
            .layers(2)
            .maxPositions(16)
            .heads(4, 2)
            .feedForward(FeedForwardSpec.swiGlu(48))
            .build();

    @Test
    void chunkedBf16ConversionMatchesWholeTensorConversion() throws IOException {
        DigestStream expectedDigest = new DigestStream();
        FlatVectors.initial(ParameterTable.of(MODEL), 1)
                .withBf16Matrices()
                .buffers()
                .forEach(expectedDigest::put);
        int[] ids = {3, 8999, 17};

        try (LanguageModel inPlace = load(Placement.HOST);
                LanguageModel uploaded = load(Placement.HOST_APART)) {
            assertThat(inPlace.digest()).isEqualTo(expectedDigest.digest());
            assertThat(uploaded.digest()).isEqualTo(expectedDigest.digest());
            assertThat(uploaded.nextTokenLogits(ids, () -> false)).isEqualTo(inPlace.nextTokenLogits(ids, () -> false));
        }
    }

    private static LanguageModel load(Placement placement) throws IOException {
        return LanguageModel.untrained(MODEL, 1, null, new ModelDevice(placement, 1, TrainSpec.Precision.BF16_MIXED));
    }
}
