package org.steelworks.ops.lab.drill;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.ops.lab.drill.StepClock.ObservedStep;

/**
 * Tests the split of wall time into useful, slowdown and stall seconds. Times are whole or half seconds, so sums are exact.
 */
class TimeBudgetTest {
    private final List<ObservedStep> steps = new ArrayList<>();
    private double now;

    private void steps(int count, long generation, int workers, double seconds) {
        for (int i = 0; i < count; i++) {
            now += seconds;
            steps.add(new ObservedStep(steps.size() + 1L, generation, workers, seconds, now));
        }
    }

    private static FaultOutcome fault(double atSeconds, String note) {
        return new FaultOutcome(new Fault(atSeconds, FaultKind.KILL_WORKER, 1, 0, 0), atSeconds, 1, 1, note);
    }

    @Test
    void shouldSeparateStallsFromSlowerSteps() {
        steps(5, 1, 2, 1);
        now += 4;
        steps(1, 2, 1, 3);
        steps(4, 2, 1, 2);

        TimeBudget budget = TimeBudget.of(steps, 0, 0, 20, List.of(fault(5, "")));

        assertThat(budget).isEqualTo(new TimeBudget(15, 1, 4));
        assertThat(budget.goodput()).isEqualTo(0.75);
    }

    @Test
    void shouldCountUnevenFaultFreeStepsAsUseful() {
        steps(3, 1, 2, 1.5);
        for (int i = 0; i < 5; i++) {
            // Every fourth step saves a checkpoint.
            steps(3, 1, 2, 1);
            steps(1, 1, 2, 3);
        }

        assertThat(TimeBudget.of(steps, 0, 0, now, List.of(fault(2, "skipped"))).goodput())
                .isEqualTo(1);
    }

    @Test
    void shouldUseCalibrationStepsIfFaultsAffectEveryStep() {
        steps(10, 1, 2, 9);
        double warmupEnd = now;
        steps(3, 2, 2, 5);
        steps(10, 2, 2, 1);
        double faultPhaseStart = now;
        steps(10, 3, 2, 4);

        assertThat(TimeBudget.of(steps, warmupEnd, faultPhaseStart, now, List.of(fault(faultPhaseStart + 0.5, ""))))
                .isEqualTo(new TimeBudget(10, 30, 0));
    }

    @Test
    void shouldGiveAnUntimedStepTheReferenceDuration() {
        steps(13, 1, 1, 1);
        now += 7;
        steps(1, 2, 1, 0);

        assertThat(TimeBudget.of(steps, 0, 0, 20, List.of(fault(13.5, "")))).isEqualTo(new TimeBudget(14, 0, 6));
    }
}
