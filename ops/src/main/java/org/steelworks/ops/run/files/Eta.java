package org.steelworks.ops.run.files;

/**
 * Estimates the remaining time from the mean step duration. The mean is arithmetic for the first ten steps and
 * exponentially weighted afterwards, so that a slow start or a pause does not distort the estimate for long.
 */
public final class Eta {
    private static final double WEIGHT = 0.1;
    private static final long DAY = 86_400;

    private double meanSeconds;
    private long steps;

    /** Records a step's duration. */
    public void took(double seconds) {
        steps++;
        meanSeconds += Math.max(WEIGHT, 1.0 / steps) * (seconds - meanSeconds);
    }

    /** Seconds for {@code more} steps; NaN before the first step. */
    public double left(long more) {
        return steps == 0 ? Double.NaN : meanSeconds * more;
    }

    /**
     * Formats a duration as {@code 1:05}, as {@code 41 d 21 h} from two days on, or as {@code -:--} if it is unknown.
     */
    public static String text(double seconds) {
        if (Double.isNaN(seconds)) {
            return "-:--";
        }
        long whole = Math.round(seconds);
        if (whole >= 2 * DAY) {
            return whole / DAY + " d " + whole % DAY / 3600 + " h";
        }
        return whole >= 3600
                ? String.format("%d:%02d:%02d", whole / 3600, whole / 60 % 60, whole % 60)
                : String.format("%d:%02d", whole / 60, whole % 60);
    }
}
