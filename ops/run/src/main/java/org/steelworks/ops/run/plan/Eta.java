package org.steelworks.ops.run.plan;

/**
 * Estimates the remaining time from the mean step duration. The mean is arithmetic for the first ten steps and
 * exponentially weighted afterwards, so that a slow start or a pause does not distort the estimate for long.
 */
public final class Eta {
    private static final double EMA_ALPHA = 0.1;
    private static final long SECONDS_PER_DAY = 86_400;

    private double meanSeconds;
    private long steps;

    /** Records a step's duration. */
    public void recordStep(double seconds) {
        steps++;
        meanSeconds += Math.max(EMA_ALPHA, 1.0 / steps) * (seconds - meanSeconds);
    }

    /** Seconds for {@code remainingSteps} steps; NaN before the first step. */
    public double secondsLeft(long remainingSteps) {
        return steps == 0 ? Double.NaN : meanSeconds * remainingSteps;
    }

    /**
     * Formats a duration as {@code 1:05}, as {@code 41 d 21 h} from two days on, or as {@code -:--} if it is unknown.
     */
    public static String format(double seconds) {
        if (Double.isNaN(seconds)) {
            return "-:--";
        }
        long rounded = Math.round(seconds);
        if (rounded >= 2 * SECONDS_PER_DAY) {
            return rounded / SECONDS_PER_DAY + " d " + rounded % SECONDS_PER_DAY / 3600 + " h";
        }
        return rounded >= 3600
                ? String.format("%d:%02d:%02d", rounded / 3600, rounded / 60 % 60, rounded % 60)
                : String.format("%d:%02d", rounded / 60, rounded % 60);
    }
}
