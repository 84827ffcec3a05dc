package org.steelworks.ops.cli.quickstart;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.optim.LearningRateSchedule;

class TimeRuleTest {
    private static final int WARMUP = 20;
    private static final double START = 10;
    private static final double FINISHING = 4;
    private static final double RESTART = 1;

    private static double rate(long steps, long step) {
        TrainSpec.Schedule wsd = new TrainSpec.Schedule(TrainSpec.Schedule.Shape.WSD, WARMUP, 0.1, 8);
        return new LearningRateSchedule(wsd, 1, steps).rate(step);
    }

    /**
     * The plan assumes 0.1 s per step. A step takes {@code before} seconds until the fraction {@code change} of the
     * time budget has elapsed, and {@code after} seconds from then on.
     */
    @ParameterizedTest
    @CsvSource({
        "120, 0.1, 1, 0.1", "120, 0.02, 1, 0.02", "120, 0.9, 1, 0.9", "60, 0.13, 1, 0.13", "3600, 0.08, 1, 0.08",
        "120, 0.1, 0.5, 0.5", "120, 0.5, 0.5, 0.1", "120, 0.1, 0.87, 1", "120, 0.2, 0.87, 0.1", "600, 0.3, 0.7, 0.05"
    })
    void shouldUseMostOfTheTimeAndKeepEveryEarlierLearningRate(
            double budget, double before, double change, double after) {
        TimeRule rule = new TimeRule(budget, FINISHING, Long.MAX_VALUE);
        long steps = Math.round((budget - START) / 0.1);
        List<Double> rates = new ArrayList<>();
        double now = START;
        int restarts = 0;
        while (rates.size() < steps) {
            double stepSeconds = now < change * budget ? before : after;
            rates.add(rate(steps, rates.size()));
            now += stepSeconds;
            TimeRule.Position at = new TimeRule.Position(rates.size(), steps, WARMUP, stepSeconds, now);
            if (rule.timeIsUp(at)) {
                break;
            }
            long wanted = rule.steps(at);
            if (wanted != steps) {
                steps = wanted;
                now += RESTART;
                restarts++;
            }
        }

        assertThat((now + FINISHING) / budget).isBetween(0.85, 1.0);
        assertThat(restarts).isLessThanOrEqualTo(3);
        for (int step = 0; step < rates.size(); step++) {
            assertThat(rate(steps, step)).as("rate of step %d", step).isEqualTo(rates.get(step));
        }
    }

    @Test
    void shouldKeepThePlanWhileTheSpeedIsUnknown() {
        assertThat(new TimeRule(120, FINISHING, Long.MAX_VALUE)
                        .steps(new TimeRule.Position(85, 100, WARMUP, Double.NaN, 20)))
                .isEqualTo(100);
    }

    @Test
    void shouldShortenButNotExtendARunThatIsAtItsLimit() {
        TimeRule rule = new TimeRule(120, FINISHING, 100);

        assertThat(rule.steps(new TimeRule.Position(85, 100, WARMUP, 0.1, 20))).isEqualTo(100);
        assertThat(rule.steps(new TimeRule.Position(45, 100, WARMUP, 2, 100))).isBetween(46L, 55L);
    }
}
