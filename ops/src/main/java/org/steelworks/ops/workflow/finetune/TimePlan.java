package org.steelworks.ops.workflow.finetune;

import org.steelworks.core.json.SnakeCase;
import org.steelworks.ops.workflow.train.TimeRule;

/**
 * What correcting a run's step count needs from planning. It is stored, so that a resumed run is corrected too.
 *
 * @param planningSeconds the time that the command had used when it wrote the recipe
 * @param startSeconds the estimated time from then until the first step
 * @param restartSeconds the estimated cost of one correction
 * @param finishSeconds the estimated time for everything after the last step
 * @param maxSteps the step count at the epoch limit
 */
@SnakeCase
record TimePlan(
        double planningSeconds, double startSeconds, double restartSeconds, double finishSeconds, long maxSteps) {
    /** The fraction of the budget at which the command should end. */
    static final double TARGET_FRACTION = 0.96;

    /** Training gets at least this fraction of the budget, even if the command then exceeds it. */
    static final double MIN_TRAINING_FRACTION = 1.0 / 3;

    /** A run that is late by this fraction of the budget ends without completing its decay. */
    private static final double MAX_DELAY_FRACTION = 0.06;

    TimeRule rule(double budgetSeconds) {
        double target = Math.max(
                TARGET_FRACTION * budgetSeconds - finishSeconds,
                planningSeconds + startSeconds + MIN_TRAINING_FRACTION * budgetSeconds);
        return new TimeRule(
                budgetSeconds, target, target + MAX_DELAY_FRACTION * budgetSeconds, restartSeconds, maxSteps);
    }
}
