package org.steelworks.gpu.objective;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.frame.PreparedFrame;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunTraits;
import org.steelworks.gpu.objective.GrpoLoss.Metric;

class ObjectiveMetricsTest {
    private static RunTraits grpo(boolean hasEnvironment, List<String> rewardNames) {
        return new RunTraits(RunKind.GRPO, 2, 8, false, false, List.of("judge"), false, hasEnvironment, rewardNames);
    }

    @Test
    void shouldAverageTheCountsOfEpisodesAndTheNamedRewards() {
        List<Double> sums = new ArrayList<>(Collections.nCopies(Metric.values().length, 0.0));
        Map.of(
                        Metric.PROMPTS,
                        2.0,
                        Metric.ANSWERS,
                        4.0,
                        Metric.REWARD_STD,
                        1.0,
                        Metric.TURNS,
                        10.0,
                        Metric.TOOL_CALLS,
                        6.0,
                        Metric.TOOL_ERRORS,
                        1.0)
                .forEach((metric, sum) -> sums.set(metric.ordinal(), sum));
        sums.addAll(List.of(-8.0, 3.0));

        assertThat(ObjectiveMetrics.of(grpo(true, List.of("std", "turns")), sums))
                .containsAllEntriesOf(Map.of("turns", 2.5, "tool_calls", 1.5, "tool_errors", 0.25))
                .containsAllEntriesOf(Map.of("reward_std", 0.5, "rewards_std", -2.0, "rewards_turns", 0.75));
        assertThat(ObjectiveMetrics.of(grpo(false, List.of("std", "turns")), sums))
                .containsKey("rewards_turns")
                .doesNotContainKeys("turns", "tool_calls", "tool_errors");
    }

    /** The first limit is that of earlier releases, and the second is the one in the manual. */
    @ParameterizedTest
    @CsvSource({"false, 0, 3854", "true, 16, 1771"})
    void shouldFitTheSumsOfAllLeavesIntoOneFrame(boolean hasEnvironment, int names, int leaves) {
        int sums = ObjectiveMetrics.grpoSums(grpo(hasEnvironment, Collections.nCopies(names, "name")));

        assertThat(frame(leaves, sums).metrics()).hasSize(leaves * sums);
        assertThatThrownBy(() -> frame(leaves + 1, sums)).hasMessageContaining("figures");
    }

    private static PreparedFrame frame(int leaves, int sums) {
        return new PreparedFrame(
                new int[0],
                new double[0],
                new long[0],
                0,
                new double[leaves],
                new long[leaves],
                new boolean[leaves],
                new long[0],
                0,
                new double[0],
                new long[0],
                new double[leaves * sums],
                new long[0]);
    }
}
