package org.steelworks.ops.cli.train;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.optim.LearningRateSchedule;

class TimeRuleTest {
    private static final int WARMUP_STEPS = 20;
    private static final double STARTUP_SECONDS = 10;
    private static final double FINALIZATION_SECONDS = 4;
    private static final double RESTART_SECONDS = 1;

    private static double learningRate(long steps, long step) {
        TrainSpec.Schedule wsd = new TrainSpec.Schedule(TrainSpec.Schedule.Shape.WSD, WARMUP_STEPS, 0.1, 8);
        return new LearningRateSchedule(wsd, 1, steps).rate(step);
    }

    /**
     * The plan assumes 0.1 s per step. A step takes {@code initialStepSeconds} seconds until the fraction {@code changeFraction} of the
     * time budget has elapsed, and {@code laterStepSeconds} seconds from then on.
     */
    @ParameterizedTest
    @CsvSource({
        "120, 0.1, 1, 0.1", "120, 0.02, 1, 0.02", "120, 0.9, 1, 0.9", "60, 0.13, 1, 0.13", "3600, 0.08, 1, 0.08",
        "120, 0.1, 0.5, 0.5", "120, 0.5, 0.5, 0.1", "120, 0.1, 0.87, 1", "120, 0.2, 0.87, 0.1", "600, 0.3, 0.7, 0.05"
    })
    void shouldUseMostOfTheTimeAndKeepEveryEarlierLearningRate(
            double budgetSeconds, double initialStepSeconds, double changeFraction, double laterStepSeconds) {
        TimeRule rule = new TimeRule(budgetSeconds, FINALIZATION_SECONDS, Long.MAX_VALUE);
        long steps = Math.round((budgetSeconds - STARTUP_SECONDS) / 0.1);
        List<Double> learningRates = new ArrayList<>();
        double now = STARTUP_SECONDS;
        int restarts = 0;
        while (learningRates.size() < steps) {
            double stepSeconds = now < changeFraction * budgetSeconds ? initialStepSeconds : laterStepSeconds;
            learningRates.add(learningRate(steps, learningRates.size()));
            now += stepSeconds;
            TimeRule.Position position =
                    new TimeRule.Position(learningRates.size(), steps, WARMUP_STEPS, 0.1, stepSeconds, now);
            if (rule.timeIsUp(position)) {
                break;
            }
            long revisedSteps = rule.steps(position);
            if (revisedSteps != steps) {
                steps = revisedSteps;
                now += RESTART_SECONDS;
                restarts++;
            }
        }

        assertThat((now + FINALIZATION_SECONDS) / budgetSeconds).isBetween(0.85, 1.0);
        assertThat(restarts).isLessThanOrEqualTo(3);
        for (int step = 0; step < learningRates.size(); step++) {
            assertThat(learningRate(steps, step)).as("rate of step %d", step).isEqualTo(learningRates.get(step));
        }
    }

    @Test
    void shouldKeepThePlanWhileTheSpeedIsUnknown() {
        assertThat(new TimeRule(120, FINALIZATION_SECONDS, Long.MAX_VALUE)
                        .steps(new TimeRule.Position(85, 100, WARMUP_STEPS, 0.1, Double.NaN, 20)))
                .isEqualTo(100);
    }

    @Test
    void shouldShortenButNotExtendARunThatIsAtItsLimit() {
        TimeRule rule = new TimeRule(120, FINALIZATION_SECONDS, 100);

        assertThat(rule.steps(new TimeRule.Position(85, 100, WARMUP_STEPS, 0.1, 0.1, 20)))
                .isEqualTo(100);
        assertThat(rule.steps(new TimeRule.Position(45, 100, WARMUP_STEPS, 0.1, 2, 100)))
                .isBetween(46L, 55L);
    }
}
