package org.steelworks.core.run.balance;

/**
 * Chooses the fastest way to train with stragglers.
 *
 * @param change what to do now
 * @param wantsSpare whether a healthy worker in a straggler's place would be faster still
 */
public record BalanceRule(Change change, boolean wantsSpare) {
    public enum Change {
        NONE,
        NEW_RANGES,
        REMOVE
    }

    /** A new generation interrupts a step, so it must shorten steps at least to this fraction. */
    private static final double WORTH_A_GENERATION = 0.9;

    /** Changing workers also moves optimizer state, so it must beat the best ranges by a margin. */
    private static final double WORTH_A_TRANSFER = 0.95;

    /** Smaller gains per step are within the noise of busy machines. */
    private static final double MIN_GAIN_SECONDS = 0.05;

    /** Each argument is an estimate of a step's seconds. It is infinite for a plan that does not fit into memory. */
    public static BalanceRule decide(
            double current, double withNewRanges, double withoutStragglers, double withSpares) {
        boolean removes = gains(withoutStragglers, Math.min(current, withNewRanges), WORTH_A_TRANSFER);
        if (removes && gains(withoutStragglers, current, WORTH_A_GENERATION)) {
            // The run claims a free worker for every vacancy anyway.
            return new BalanceRule(Change.REMOVE, false);
        }
        boolean replans = gains(withNewRanges, current, WORTH_A_GENERATION);
        return new BalanceRule(
                replans ? Change.NEW_RANGES : Change.NONE,
                gains(withSpares, replans ? withNewRanges : current, WORTH_A_TRANSFER));
    }

    private static boolean gains(double seconds, double before, double fraction) {
        return seconds <= Math.min(before * fraction, before - MIN_GAIN_SECONDS);
    }
}
