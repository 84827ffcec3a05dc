package org.steelworks.core.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.schedule.TimeLimitRule.Action;
import org.steelworks.core.schedule.TimeLimitRule.Keep;
import org.steelworks.core.schedule.TimeLimitRule.Limit;
import org.steelworks.core.schedule.TimeLimitRule.Refuse;

class TimeLimitRuleTest {
    private static final long HOUR = 3600;

    private static RunningTime stopped(long limitSeconds, long usedSeconds) {
        return new RunningTime(limitSeconds, 1000 * usedSeconds, 0, false);
    }

    @Test
    void shouldGiveANewJobItsOwnLimitOrElseTheMaximum() {
        assertThat(TimeLimitRule.decide(null, 0, 0)).isEqualTo(new Keep());
        assertThat(TimeLimitRule.decide(null, 60, 0)).isEqualTo(new Limit(60));
        assertThat(TimeLimitRule.decide(null, 0, HOUR)).isEqualTo(new Limit(HOUR));
        assertThat(TimeLimitRule.decide(null, 60, HOUR)).isEqualTo(new Limit(60));
        assertThat(TimeLimitRule.decide(null, HOUR, HOUR)).isEqualTo(new Limit(HOUR));
        assertThat(TimeLimitRule.decide(null, HOUR + 1, HOUR))
                .isEqualTo(new Refuse(
                        "the time limit is 3601s, and this token allows at most 1h",
                        "Give a lower limit, or ask an administrator for another token"));
    }

    @Test
    void shouldResumeOnlyWithTimeLeft() {
        assertThat(TimeLimitRule.decide(stopped(60, 59), 0, 0)).isEqualTo(new Keep());
        assertThat(TimeLimitRule.decide(stopped(60, 60), 61, 0)).isEqualTo(new Limit(61));
        assertThat(TimeLimitRule.decide(stopped(60, 20), 30, 0)).isEqualTo(new Limit(30));
        assertThat(TimeLimitRule.decide(stopped(60, 20), 20, 0)).isInstanceOf(Refuse.class);
        assertThat(TimeLimitRule.decide(stopped(2 * HOUR, 2 * HOUR + 70), 0, 0))
                .isEqualTo(new Refuse(
                        "the job has run for 2h 1m, which uses up a time limit of 2h",
                        "Resume it with a higher total, such as --time-limit 4h"));
    }

    @Test
    void shouldExtendALimitOnlyUpToTheMaximum() {
        assertThat(TimeLimitRule.decide(stopped(60, 65), 90, 90)).isEqualTo(new Limit(90));
        assertThat(((Refuse) TimeLimitRule.decide(stopped(60, 65), 0, 90)).hint())
                .endsWith("--time-limit 90s");
        assertThat(((Refuse) TimeLimitRule.decide(stopped(60, 65), 91, 90)).hint())
                .isEqualTo("Ask an operator to resume the job");
        assertThat(((Refuse) TimeLimitRule.decide(stopped(60, 60), 0, 60)).hint())
                .isEqualTo("This token allows at most 1m. Ask an operator to resume the job");
        assertThat(TimeLimitRule.decide(stopped(HOUR, 100), 0, 60))
                .as("an operator's extension stays")
                .isEqualTo(new Keep());
    }

    @Test
    void shouldCountARunningJobAndStopItOnceAtItsLimit() {
        RunningTime time = new RunningTime(HOUR, 3_580_000, 100_000, true);

        assertThat(TimeLimitRule.act(time, false, 111_999)).isEqualTo(Action.NONE);
        assertThat(TimeLimitRule.act(time, false, 112_000)).isEqualTo(Action.COUNT);
        assertThat(TimeLimitRule.act(time, false, 119_999)).isEqualTo(Action.COUNT);
        assertThat(TimeLimitRule.act(time, false, 120_000)).isEqualTo(Action.STOP);
        assertThat(TimeLimitRule.act(time, true, 120_000)).isEqualTo(Action.COUNT);
        assertThat(TimeLimitRule.act(time.counted(100_000, false), false, 900_000))
                .isEqualTo(Action.NONE);
    }

    @Test
    void shouldNeitherGainNorStallWhenTheClockGoesBack() {
        RunningTime time = new RunningTime(HOUR, 7_000, 900_000, true);

        assertThat(TimeLimitRule.act(time, false, 100_000)).isEqualTo(Action.COUNT);
        assertThat(time.at(100_000).at(101_000).usedMs()).isEqualTo(8_000);
    }

    @ParameterizedTest
    @CsvSource({"10, 5", "500, 5", "600, 6", "7200, 72", "18000, 180", "86400, 180"})
    void shouldCountOnlyThisMuchOfAnOutage(long limitSeconds, long countedSeconds) {
        assertThat(new RunningTime(limitSeconds, 0, 0, true).at(86_400_000).usedSeconds())
                .isEqualTo(countedSeconds);
    }

    @ParameterizedTest
    @CsvSource({"0, 0s, 0s", "599, 599s, 599s", "601, 601s, 10m", "5400, 90m, 1h 30m", "7200, 2h, 2h", "172800, 2d, 48h"
    })
    void shouldWriteDurations(long seconds, String limit, String used) {
        assertThat(TimeLimitRule.text(seconds)).isEqualTo(limit);
        assertThat(TimeLimitRule.usedText(stopped(1, seconds))).isEqualTo(used);
    }
}
