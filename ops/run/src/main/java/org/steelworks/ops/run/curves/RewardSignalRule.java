package org.steelworks.ops.run.curves;

import java.util.List;
import java.util.Locale;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** Decides whether a GRPO run lacks a reward signal. A step has none if the rewards within each group are equal. */
final class RewardSignalRule {
    /** If a third of the groups has a signal, so many steps of a single prompt lack one with a probability of 0.03 %. */
    static final int WINDOW_STEPS = 20;

    /** A run that ends before it fills the window is judged as a whole, unless it is only a trial of its recipe. */
    private static final int MIN_STEPS = 5;

    /** The warnings of a run without any signal come at steps 20, 80, 320 and so on. */
    private static final int BACKOFF_FACTOR = 4;

    private RewardSignalRule() {}

    /**
     * Returns the warning, or an empty reason.
     *
     * @param window the run's newest steps, at most {@link #WINDOW_STEPS}
     * @param isFinished whether the run has no further step
     */
    static Reason check(List<StepMetrics> window, boolean isFinished) {
        if (window.size() < (isFinished ? MIN_STEPS : WINDOW_STEPS)
                || !window.stream().allMatch(step -> step.value(MetricNames.EQUAL_GROUPS) == 1)) {
            return Reason.NONE;
        }
        double reward = window.stream()
                .mapToDouble(step -> step.value(MetricNames.REWARD))
                .average()
                .orElseThrow();
        return ReasonCode.NO_REWARD_SIGNAL.of(window.size(), String.format(Locale.ROOT, "%.3f", reward));
    }

    /** @param warnedStep the step of the last warning, or 0 */
    static boolean mayWarn(long step, long warnedStep) {
        return step >= BACKOFF_FACTOR * warnedStep;
    }
}
