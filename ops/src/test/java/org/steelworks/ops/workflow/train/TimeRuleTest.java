package org.steelworks.ops.workflow.train;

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

    private static double learningRate(long steps, long step, double decayFraction) {
        TrainSpec.Schedule wsd =
                new TrainSpec.Schedule(TrainSpec.Schedule.Shape.WSD, WARMUP_STEPS, 0.1, 8, 0, decayFraction);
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
        TimeRule rule = TimeRule.within(budgetSeconds, FINALIZATION_SECONDS, Long.MAX_VALUE);
        assertThat(simulate(rule, 0.1, initialStepSeconds, changeFraction, laterStepSeconds))
                .isBetween(0.85, 1.0);
    }

    @ParameterizedTest
    @CsvSource({"0.4, 0.04", "0.4, 0.12", "0.4, 0.5", "0.7, 0.07", "0.7, 0.2", "0.9, 0.05", "0.9, 0.15"})
    void shouldCorrectBeforeALongDecay(double decayFraction, double stepSeconds) {
        TimeRule rule = TimeRule.within(120, FINALIZATION_SECONDS, Long.MAX_VALUE);

        assertThat(simulate(rule, decayFraction, stepSeconds, 1, stepSeconds)).isBetween(0.93, 0.98);
    }

    /** Returns the fraction of the budget that a run uses, and checks that its final recipe has the same rates. */
    private static double simulate(
            TimeRule rule,
            double decayFraction,
            double initialStepSeconds,
            double changeFraction,
            double laterStepSeconds) {
        double budgetSeconds = rule.budgetSeconds();
        long steps = Math.round((budgetSeconds - STARTUP_SECONDS) / 0.1);
        List<Double> learningRates = new ArrayList<>();
        double now = STARTUP_SECONDS;
        int restarts = 0;
        while (learningRates.size() < steps) {
            double stepSeconds = now < changeFraction * budgetSeconds ? initialStepSeconds : laterStepSeconds;
            learningRates.add(learningRate(steps, learningRates.size(), decayFraction));
            now += stepSeconds;
            TimeRule.Position position =
                    new TimeRule.Position(learningRates.size(), steps, WARMUP_STEPS, decayFraction, stepSeconds, now);
            if (rule.timeIsUp(position)) {
                now += RESTART_SECONDS + stepSeconds;
                break;
            }
            long revisedSteps = rule.steps(position);
            if (revisedSteps != steps) {
                steps = revisedSteps;
                now += RESTART_SECONDS;
                restarts++;
            }
        }

        assertThat(restarts).isLessThanOrEqualTo(3);
        for (int step = 0; step < learningRates.size(); step++) {
            assertThat(learningRate(steps, step, decayFraction))
                    .as("rate of step %d", step)
                    .isEqualTo(learningRates.get(step));
        }
        return (now + FINALIZATION_SECONDS) / budgetSeconds;
    }

    @Test
    void shouldKeepThePlanWhileTheSpeedIsUnknown() {
        assertThat(TimeRule.within(120, FINALIZATION_SECONDS, Long.MAX_VALUE)
                        .steps(new TimeRule.Position(85, 100, WARMUP_STEPS, 0.1, Double.NaN, 20)))
                .isEqualTo(100);
    }

    @Test
    void shouldShortenButNotExtendARunThatIsAtItsLimit() {
        TimeRule rule = TimeRule.within(120, FINALIZATION_SECONDS, 100);

        assertThat(rule.steps(new TimeRule.Position(85, 100, WARMUP_STEPS, 0.1, 0.1, 20)))
                .isEqualTo(100);
        assertThat(rule.steps(new TimeRule.Position(45, 100, WARMUP_STEPS, 0.1, 2, 100)))
                .isBetween(46L, 55L);
    }
}
