package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

class RepeatedGenerationsTest {
    private static final Reason CAUSE = ReasonCode.STEP_LATE.of(7);

    private final RepeatedGenerations repeats = new RepeatedGenerations();

    /** Forms generations, and returns the reports about them. */
    private List<Reason> form(int generations, Reason cause) {
        return IntStream.range(0, generations)
                .mapToObj(i -> repeats.onGenerationFormed(cause))
                .filter(report -> !report.isEmpty())
                .toList();
    }

    @Test
    void shouldReportEveryFifthGenerationOfOneCause() {
        assertThat(form(4, CAUSE)).isEmpty();
        assertThat(form(4, ReasonCode.DATA_CHANGED.of())).isEmpty();

        assertThat(form(10, CAUSE))
                .containsExactly(ReasonCode.REPEATING.of(5, CAUSE), ReasonCode.REPEATING.of(10, CAUSE));
    }

    @Test
    void shouldIgnoreNumbersAndDetailsWhenItComparesCauses() {
        form(4, ReasonCode.STEP_LATE.of(1234).withDetail(Reason.plain("one detail")));

        assertThat(form(1, CAUSE.withDetail(Reason.plain("another"))))
                .containsExactly(ReasonCode.REPEATING.of(5, CAUSE));
    }

    @Test
    void shouldCountAgainAfterANewStepButNotAfterAReplayedOne() {
        form(4, CAUSE);
        repeats.onStepDecided(6);
        assertThat(form(4, CAUSE)).isEmpty();

        repeats.onStepDecided(5);
        repeats.onStepDecided(6);

        assertThat(form(1, CAUSE)).containsExactly(ReasonCode.REPEATING.of(5, CAUSE));
    }

    @Test
    void shouldCountAtMost64Causes() {
        IntStream.rangeClosed(1, 63).forEach(length -> form(1, Reason.plain("x".repeat(length))));

        assertThat(form(5, CAUSE)).containsExactly(ReasonCode.REPEATING.of(5, CAUSE));
        assertThat(form(5, ReasonCode.DATA_CHANGED.of())).isEmpty();
    }
}
