package org.steelworks.ops.cli.train;

/**
 * Decides how many steps a run needs to end within 85 to 100 % of a time budget.
 *
 * <p>The run has a warmup-stable-decay schedule. Until the decay starts, no learning rate depends on the number of
 * steps. That number can therefore be corrected during training, and the final recipe still reproduces the run.
 *
 * @param budgetSeconds seconds for the whole command
 * @param postTrainingSeconds estimated seconds for everything after training
 * @param maxSteps the maximum number of steps
 */
public record TimeRule(double budgetSeconds, double postTrainingSeconds, long maxSteps) {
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
    public record Position(
            long step, long steps, long warmupSteps, double decayFraction, double stepSeconds, double elapsedSeconds) {}

    /** The time at which training stops, even if steps are left. */
    public double deadline() {
        return budgetSeconds
                - Math.max(MIN_RESERVE * budgetSeconds, Math.min(MAX_RESERVE * budgetSeconds, postTrainingSeconds));
    }

    /** The time at which training should end. */
    public double target() {
        return deadline() - MARGIN * budgetSeconds;
    }

    /** Whether the run must stop now, because the step in progress would end after the deadline. */
    public boolean timeIsUp(Position position) {
        return position.elapsedSeconds() + (Double.isNaN(position.stepSeconds()) ? 0 : position.stepSeconds())
                >= deadline();
    }

    /**
     * Returns the step count that the run should have. Keeps the recipe's count if it fits the time or can no longer
     * change.
     */
    public long steps(Position position) {
        long minimum = minSteps(position);
        double projectedEnd = position.elapsedSeconds() + (position.steps() - position.step()) * position.stepSeconds();
        if (Double.isNaN(projectedEnd)
                || minimum >= position.steps()
                || Math.abs(projectedEnd - target()) <= TOLERANCE * budgetSeconds) {
            return position.steps();
        }
        long stepsThatFit = position.step() + (long) ((target() - position.elapsedSeconds()) / position.stepSeconds());
        long revised = Math.max(minimum, Math.min(maxSteps, stepsThatFit));
        long smallerCount = Math.min(revised, position.steps());
        boolean correctEarly = Math.max(revised, position.steps()) > LARGE_ERROR_FACTOR * smallerCount
                && position.elapsedSeconds() >= EARLY_CORRECTION_FRACTION * budgetSeconds;
        double decayStart = smallerCount - position.decayFraction() * (smallerCount - position.warmupSteps());
        return correctEarly || position.step() >= LATE_CORRECTION_FRACTION * decayStart ? revised : position.steps();
    }

    /** Returns the smallest step count whose decay starts after the completed steps. */
    private static long minSteps(Position position) {
        double stableSteps = Math.max(0, position.step() - position.warmupSteps());
        return position.warmupSteps() + (long) Math.ceil(stableSteps / (1 - position.decayFraction())) + 1;
    }
}
