package org.steelworks.core.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RestartRuleTest {
    @ParameterizedTest
    @CsvSource({
        "0, false, 1, false",
        "2, false, 3, false",
        "3, false, 4, true",
        "0, true, 0, false",
        "3, true, 3, false",
    })
    void shouldCountOnlyFailuresNotCausedByTheJournal(
            int previousRestarts, boolean journalFailed, int restarts, boolean giveUp) {
        assertThat(RestartRule.decide(previousRestarts, journalFailed, 3))
                .isEqualTo(new RestartRule.Decision(restarts, giveUp));
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "1, 1", "2, 2", "3, 4", "11, 1024", "40, 1024"})
    void shouldDoubleTheBackoffUpToACap(int restart, long seconds) {
        assertThat(RestartRule.backoff(restart, Duration.ofSeconds(1))).isEqualTo(Duration.ofSeconds(seconds));
    }

    @Test
    void shouldGiveUpAtOnceIfNoRestartIsAllowed() {
        assertThat(RestartRule.decide(0, false, 0).giveUp()).isTrue();
    }
}
