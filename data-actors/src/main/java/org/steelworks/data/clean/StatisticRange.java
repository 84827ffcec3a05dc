package org.steelworks.data.clean;

import com.fasterxml.jackson.core.io.NumberOutput;

/**
 * The values of one statistic that a filter keeps: {@code min <= value <= max}, compared as doubles.
 *
 * @param statistic as Data-Juicer names it, such as {@code text_len}
 * @param minName parameter of the lower bound
 * @param maxName parameter of the upper bound
 */
public record StatisticRange(String statistic, String minName, double min, String maxName, double max) {
    public StatisticRange {
        if (!(min <= max)) {
            throw new IllegalArgumentException(minName + " " + formatNumber(min) + " is above " + maxName + " "
                    + formatNumber(max) + ", so nothing could pass: lower the minimum or raise the maximum");
        }
    }

    /** The decision for a value. */
    public Verdict evaluate(double value) {
        if (value < min) {
            return new Verdict(
                    false,
                    statistic,
                    value,
                    statistic + " " + formatNumber(value) + " is below " + minName + " " + formatNumber(min));
        }
        if (value > max) {
            return new Verdict(
                    false,
                    statistic,
                    value,
                    statistic + " " + formatNumber(value) + " is above " + maxName + " " + formatNumber(max));
        }
        return new Verdict(true, statistic, value, "");
    }

    private static String formatNumber(double value) {
        return value == Math.rint(value) && Math.abs(value) < 1e15
                ? Long.toString((long) value)
                : NumberOutput.toString(value, true);
    }
}
