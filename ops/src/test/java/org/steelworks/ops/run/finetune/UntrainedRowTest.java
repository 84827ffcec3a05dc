package org.steelworks.ops.run.finetune;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.ModelSpec;

class UntrainedRowTest {
    private static final int WIDTH = 64;

    /** Large enough that the matrix is read in several chunks. */
    private static final int ROWS = 5000;

    /**
     * Row 7 of the LM head is {@code twin} times the last row, plus Gaussian noise. {@code shared} is added to every
     * element.
     */
    @ParameterizedTest
    @CsvSource({
        "true, 1, 0, 0, is almost the same as that of another token",
        "false, 1, 0.05, 0, is almost the same as that of another token",
        "false, 0, 0.001, 0, is near zero",
        "true, 1, 0.15, 0,",
        "false, 0, 1, 50,"
    })
    void shouldTellUntrainedRowsFromTrainedOnes(boolean tied, double twin, double noise, float shared, String expected)
            throws IOException {
        ModelSpec spec = ModelConfigReader.read(
                """
                {"model_type": "llama", "vocab_size": %d, "hidden_size": %d, "intermediate_size": 8,
                 "num_hidden_layers": 1, "num_attention_heads": 2, "tie_word_embeddings": %b}
                """
                        .formatted(ROWS, WIDTH, tied),
                "config.json");
        Random random = new Random(1);
        float[] head = new float[ROWS * WIDTH];
        for (int i = 0; i < head.length; i++) {
            head[i] = (float) random.nextGaussian();
        }
        for (int i = 0; i < WIDTH; i++) {
            head[7 * WIDTH + i] = (float) (twin * head[(ROWS - 1) * WIDTH + i] + noise * random.nextGaussian());
        }
        WeightSource weights = (parameter, first, out) -> {
            assertThat(parameter.name()).isEqualTo(tied ? "model.embed_tokens.weight" : "lm_head.weight");
            for (int i = (int) first; out.hasRemaining(); i++) {
                out.putFloat(head[i] + shared);
            }
        };

        assertThat(UntrainedRow.find(spec, weights, 7).orElse(null)).isEqualTo(expected);
    }
}
