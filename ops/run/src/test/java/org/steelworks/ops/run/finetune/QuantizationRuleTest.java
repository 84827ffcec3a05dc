package org.steelworks.ops.run.finetune;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.example.MarkedToken;

class QuantizationRuleTest {
    /** The tokens' changes lie alternately above and below their mean. */
    @ParameterizedTest
    @CsvSource({
        "an ordinary cost, 200, 0.3, 0.5, 0.092, false",
        "a model that does not bear 4 bits, 200, 0.7, 0.5, 0.092, true",
        "a larger error excuses nothing, 200, 0.7, 0.5, 0.2, true",
        "too few tokens to tell, 4, 0.7, 0.5, 0.092, false",
        "a short QLoRA run is erased, 200, 0.1, 0.1, 0.02, true",
        "an erased run had learnt other data, 200, -0.1, 0.1, 0.02, true",
        "only bf16 has rounded, 200, 0.01, 0.001, 0.002, false",
        "one token has no standard error, 1, 5, 0, 0.092, false"
    })
    void shouldWarnOnlyOfAnUnusualChange(
            String name, int tokens, double change, double spread, double weightError, boolean warns) {
        double[] before = IntStream.range(0, tokens).mapToDouble(i -> 2).toArray();
        double[] after = IntStream.range(0, tokens)
                .mapToDouble(i -> 2 + change + (i % 2 == 0 ? spread : -spread))
                .toArray();

        assertThat(QuantizationRule.check(before, after, weightError).isEmpty())
                .as(name)
                .isEqualTo(!warns);
    }

    @Test
    void shouldProbeWholeExamplesAndCutOnlyALongFirstOne() {
        int first = MarkedToken.withExampleStart(1);
        int answer = MarkedToken.target(9);
        int padding = MarkedToken.padding(0);
        ProbeRow packed = new ProbeRow(6, true);
        ProbeRow single = new ProbeRow(6, false);
        ProbeRow cut = new ProbeRow(4, true);

        for (ProbeRow row : List.of(packed, single)) {
            row.addAll(new int[] {first, answer, first, 2, answer, padding});
            row.addAll(new int[] {first, answer, padding, padding, padding, padding});
        }
        cut.addAll(new int[] {first, 2, 3, 4, 5, answer, answer, answer, answer});

        assertThat(packed.tokens()).containsExactly(first, answer, first, 2, answer);
        assertThat(single.tokens()).containsExactly(first, answer);
        assertThat(cut.tokens()).containsExactly(first, 5, answer, answer);
    }
}
