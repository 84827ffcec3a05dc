package org.steelworks.ops.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.steelworks.ops.node.process.RestartSchedule.Decision;
import org.steelworks.ops.node.process.RestartSchedule.Exit;
import org.steelworks.ops.node.process.RestartSchedule.History;

class RestartScheduleTest {
    private final RestartSchedule schedule = RestartSchedule.DEFAULT;

    @Test
    void shouldDoubleTheBackoffUpToTenSeconds() {
        long[] expected = {100, 200, 400, 800, 1600, 3200, 6400, 10_000, 10_000};
        History history = History.NONE;
        for (long expectedDelayMs : expected) {
            Decision decision = schedule.decide(history, new Exit("killed", true, 1000));
            assertThat(decision.restart()).isTrue();
            assertThat(decision.delayMs()).isEqualTo(expectedDelayMs);
            history = decision.history();
        }
    }

    @Test
    void shouldNeverOverflowTheBackoff() {
        History history = new History(1_000_000, 0, "");

        assertThat(schedule.decide(history, new Exit("killed", true, 0)).delayMs())
                .isEqualTo(10_000);
    }

    @Test
    void shouldResetTheBackoffAfterAStableUptime() {
        History history = new History(7, 0, "killed");

        assertThat(schedule.decide(history, new Exit("killed", true, 29_999)).delayMs())
                .isEqualTo(10_000);
        Decision afterStableUptime = schedule.decide(history, new Exit("killed", true, 30_000));
        assertThat(afterStableUptime.delayMs()).isEqualTo(100);
        assertThat(schedule.decide(afterStableUptime.history(), new Exit("killed", true, 0))
                        .delayMs())
                .isEqualTo(200);
    }

    @Test
    void shouldGiveUpAfterFiveIdenticalStartupFailures() {
        History history = History.NONE;
        for (int i = 0; i < 4; i++) {
            Decision decision = schedule.decide(history, new Exit("code 3", false, 10));
            assertThat(decision.restart()).isTrue();
            history = decision.history();
        }

        Decision last = schedule.decide(history, new Exit("code 3", false, 10));

        assertThat(last.restart()).isFalse();
        assertThat(last.history().identicalFailures()).isEqualTo(5);
    }

    @Test
    void shouldKeepRestartingIfFailuresDifferOrStartupSucceeded() {
        History history = new History(4, 4, "code 3");

        assertThat(schedule.decide(history, new Exit("code 4", false, 10)).restart())
                .isTrue();
        assertThat(schedule.decide(history, new Exit("code 4", false, 10))
                        .history()
                        .identicalFailures())
                .isEqualTo(1);
        assertThat(schedule.decide(history, new Exit("code 3", true, 10)).restart())
                .isTrue();
        assertThat(schedule.decide(history, new Exit("code 3", true, 10))
                        .history()
                        .identicalFailures())
                .isZero();
    }
}
