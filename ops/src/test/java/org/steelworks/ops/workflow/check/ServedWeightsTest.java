package org.steelworks.ops.workflow.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.json.Mappers.JSON;

import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServedWeightsTest {
    /** Gemma 4 E2B has 59 % of its weights in embeddings, and 5.92 bits for each weight as q4_k_m. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    {"size": 592, "n_params": 800}                           | ''     | 0.59 | 4
                    {"size": 592, "n_params": 800}                           | ''     | 0    | 5
                    {"size": 592, "n_params": 800, "ftype": "Q4_K - Medium"} | ''     | 0    | 4
                    {"size": 850, "n_params": 800}                           | ''     | 0.59 | 6
                    {}                                                       | BF16   | 0.59 | 8
                    {}                                                       | Q8_0   | 0.59 | 6
                    {}                                                       | ''     | 0    | 4
                    """)
    void shouldAllowForTheRoundingOfTheLayers(String meta, String ollamaType, double embeddingShare, int simulated)
            throws IOException {
        ServedWeights weights = new ServedWeights(
                JSON.readTree("{\"meta\": " + meta + "}"),
                JSON.readTree("{\"details\": {\"quantization_level\": \"" + ollamaType + "\"}}"));

        assertThat(Rounding.simulatedBits(weights.layerBits(embeddingShare))).isEqualTo(simulated);
    }
}
