package org.steelworks.checkpoint.huggingface;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.MissingNode;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.checkpoint.testkit.SampleState;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.tensor.DType;

class ModelCardTest {
    /**
     * AutoTokenizer also reads config.json and, without trust_remote_code, prompts before running custom model code.
     */
    @Test
    void shouldPassTrustRemoteCodeToTheTokenizer() {
        ModelSpec steel = SampleState.TINY.toBuilder()
                .feedForward(FeedForwardSpec.steel(FeedForwardKind.SOFTMOE_V1, MlpKind.RAW, 8, 2, 2, 1))
                .build();

        String card = new ModelCard("tiny", List.of(), List.of())
                .text(
                        steel,
                        false,
                        DType.F32,
                        new AutoTokenizerRule(MissingNode.getInstance(), MissingNode.getInstance()));

        assertThat(card)
                .contains("| model type | steel |", "AutoTokenizer.from_pretrained(\"PATH\", trust_remote_code=True)");
    }

    /** An export does not see every evaluation, such as the report of a fine-tuning. */
    @Test
    void shouldNotClaimThatWeightsWithoutScoresWereNeverEvaluated() {
        String card = new ModelCard("tiny", List.of(), List.of()).text(SampleState.TINY, false, DType.F32, null);

        assertThat(card).contains("## Evaluation\n\nThis card includes no evaluation results.\n");
    }
}
