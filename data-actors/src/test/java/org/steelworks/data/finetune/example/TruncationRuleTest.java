package org.steelworks.data.finetune.example;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TruncationRuleTest {
    /**
     * The expected lengths come from Python. The last two cases depend on floating-point rounding of the division
     * before the multiplication.
     */
    @ParameterizedTest
    @CsvSource({
        "10, 10, 30, 10, 10",
        "100, 10, 50, 40, 10",
        "10, 100, 50, 10, 40",
        "100, 100, 50, 25, 25",
        "300, 700, 768, 300, 468",
        "700, 300, 768, 468, 300",
        "24, 25, 24, 12, 12",
        "105, 126, 99, 46, 53",
        "114, 122, 118, 58, 60"
    })
    void shouldTruncateLikeLlamaFactory(int source, int target, int budget, int expectedSource, int expectedTarget) {
        int targetLength = TruncationRule.target(source, target, budget);
        assertThat(targetLength).isEqualTo(expectedTarget);
        assertThat(TruncationRule.source(source, targetLength, budget)).isEqualTo(expectedSource);
    }

    @Test
    void shouldPrioritizeTheFirstOrLastTurns() {
        List<EncodedTurn> turns = List.of(turn(4, 4), turn(4, 4));

        assertThat(lengths(TruncationRule.cut(turns, 10, false))).containsExactly(4, 4, 1, 1);
        assertThat(lengths(TruncationRule.cut(turns, 10, true))).containsExactly(1, 1, 4, 4);
        assertThat(lengths(TruncationRule.cut(turns, 8, false))).containsExactly(4, 4);
    }

    private static EncodedTurn turn(int source, int target) {
        return new EncodedTurn(new int[source], new int[target]);
    }

    private static List<Integer> lengths(List<EncodedTurn> turns) {
        return turns.stream()
                .flatMap(turn -> List.of(turn.promptIds().length, turn.targetIds().length).stream())
                .toList();
    }
}
