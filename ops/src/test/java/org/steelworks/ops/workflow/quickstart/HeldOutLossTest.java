package org.steelworks.ops.workflow.quickstart;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class HeldOutLossTest {
    private static final NavigableMap<Long, Double> LOSSES =
            new TreeMap<>(Map.of(0L, 7.0, 10L, 4.5, 20L, 4.0, 30L, 5.0));

    @Test
    void shouldNotChooseByLossesThatAreNotNumbers() {
        assertThat(HeldOutLoss.lowest(new TreeMap<>(Map.of(10L, Double.NaN, 20L, Double.NaN)), List.of(10L, 20L)))
                .isEmpty();
    }

    @Test
    void shouldChooseTheLowestLossAndSayThatLaterStepsWereWorse() {
        HeldOutLoss loss =
                HeldOutLoss.lowest(LOSSES, List.of(10L, 20L, 25L, 30L)).orElseThrow();

        assertThat(loss.step()).isEqualTo(20);
        assertThat(loss.describe()).contains("7.00 -> 4.00 at step 20", "raised it to 5.00");
    }

    @Test
    void shouldChooseOnlyAStepThatHasACheckpointAndALoss() {
        assertThat(HeldOutLoss.lowest(LOSSES, List.of(30L)).orElseThrow().describe())
                .contains("7.00 -> 5.00 at step 30")
                .doesNotContain("raised");
        assertThat(HeldOutLoss.lowest(LOSSES, List.of(25L))).isEmpty();
    }
}
