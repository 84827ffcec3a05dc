package org.steelworks.ops.workflow.train;

/**
 * Decides how many steps a run needs to end at a given time.
 *
 * <p>The run has a warmup-stable-decay schedule. Until the decay starts, no learning rate depends on the number of
 * steps. That number can therefore be corrected during training, and the final recipe still reproduces the run.
 *
 * @param budgetSeconds seconds for the whole command
 * @param target the time at which training should end
 * @param deadline the time at which training ends, even if its decay is incomplete
 * @param restartSeconds the estimated cost of changing the step count
 * @param maxSteps the maximum number of steps
 */
public record TimeRule(double budgetSeconds, double target, double deadline, double restartSeconds, long maxSteps) {
    /** The bounds on the time reserved for post-training work, as fractions of the budget. */
    private static final double MIN_RESERVE = 0.03;

    private static final double MAX_RESERVE = 0.10;
    /**
     * The gap between the target end time and the deadline, as a fraction of the budget. It lets the decay phase finish
     * even if steps slow down.
     */
    private static final double MARGIN = 0.04;
    /** The allowed deviation from the target end time, as a fraction of the budget. */
    private static final double TOLERANCE = 0.025;
    /**
     * Changing the step count restarts the job, so small corrections are deferred until this fraction of the steps
     * before the decay phase is done.
     */
    private static final double LATE_CORRECTION_FRACTION = 0.89;

    /** A short run is corrected this many steps before its decay, because a job does not stop at once. */
    private static final int LATE_CORRECTION_STEPS = 5;

    /** A run is never cut short before this step. */
    private static final int MIN_STEPS = 10;

    private static final double SMALL_MODEL_RESTART_SECONDS = 1;

    /**
     * If the step count is off by more than this factor, it is corrected once the fraction {@link #EARLY_CORRECTION_FRACTION} of the budget
     * is used. This keeps the progress display accurate.
     */
    private static final double LARGE_ERROR_FACTOR = 1.5;

    private static final double EARLY_CORRECTION_FRACTION = 0.4;

    /**
     * The state of a run.
     *
     * @param step the number of completed steps
     * @param steps the total steps in the current recipe
     * @param warmupSteps the number of warmup steps
     * @param decayFraction the fraction of the steps after the warmup that the decay takes
     * @param stepSeconds the recent wall time per step; NaN if it is not known yet
     * @param elapsedSeconds the seconds of the budget used so far
     */
    record Position(
            long step, long steps, long warmupSteps, double decayFraction, double stepSeconds, double elapsedSeconds) {}

    /**
     * Returns the rule for a small model whose command must end within 85 to 100 % of the budget.
     *
     * @param postTrainingSeconds estimated seconds for everything after training
     */
    public static TimeRule within(double budgetSeconds, double postTrainingSeconds, long maxSteps) {
        double deadline = budgetSeconds
                - Math.max(MIN_RESERVE * budgetSeconds, Math.min(MAX_RESERVE * budgetSeconds, postTrainingSeconds));
        return new TimeRule(
                budgetSeconds, deadline - MARGIN * budgetSeconds, deadline, SMALL_MODEL_RESTART_SECONDS, maxSteps);
    }

    /**
     * Whether the run must be cut short now. That takes the step in progress, a restart, and a last step that is
     * validated. A run that reaches its end sooner is left alone.
     */
    boolean timeIsUp(Position position) {
        double closingSeconds = restartSeconds + 2 * position.stepSeconds();
        return position.step() >= MIN_STEPS
                && position.elapsedSeconds() + closingSeconds >= deadline
                && (position.steps() - position.step()) * position.stepSeconds() > closingSeconds;
    }

    /**
     * Returns the step count that the run should have. Keeps the recipe's count if it fits the time or can no longer
     * change.
     */
    long steps(Position position) {
        long minimum = minSteps(position);
        double projectedEnd = position.elapsedSeconds() + (position.steps() - position.step()) * position.stepSeconds();
        if (Double.isNaN(projectedEnd)
                || minimum >= position.steps()
                || Math.abs(projectedEnd - target) <= Math.max(TOLERANCE * budgetSeconds, 2 * restartSeconds)) {
            return position.steps();
        }
        long stepsThatFit = position.step()
                + (long) ((target - restartSeconds - position.elapsedSeconds()) / position.stepSeconds());
        long revised = Math.max(minimum, Math.min(maxSteps, stepsThatFit));
        long smallerCount = Math.min(revised, position.steps());
        boolean correctEarly = Math.max(revised, position.steps()) > LARGE_ERROR_FACTOR * smallerCount
                && position.elapsedSeconds() >= EARLY_CORRECTION_FRACTION * budgetSeconds;
        double decayStart = smallerCount - position.decayFraction() * (smallerCount - position.warmupSteps());
        double lateStep = Math.min(LATE_CORRECTION_FRACTION * decayStart, decayStart - LATE_CORRECTION_STEPS);
        return correctEarly || position.step() >= lateStep ? revised : position.steps();
    }

    /** Returns the smallest step count whose decay starts after the completed steps. */
    private static long minSteps(Position position) {
        double stableSteps = Math.max(0, position.step() - position.warmupSteps());
        return position.warmupSteps() + (long) Math.ceil(stableSteps / (1 - position.decayFraction())) + 1;
    }
}
