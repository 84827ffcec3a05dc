package org.steelworks.eval.score;

import java.util.List;

/**
 * The mean of a metric over samples.
 *
 * @param count the number of samples
 * @param mean the mean, or NaN without samples
 * @param standardError the sample standard deviation (n - 1) divided by sqrt(n), or NaN for fewer than two samples
 */
public record SampleMean(long count, double mean, double standardError) {

    /** Computes the statistics, summing the values in the given order. */
    public static SampleMean of(List<Double> values) {
        double sum = 0;
        for (double value : values) {
            sum += value;
        }
        double mean = sum / values.size();
        double sumSquaredDeviations = 0;
        for (double value : values) {
            sumSquaredDeviations += (value - mean) * (value - mean);
        }
        int n = values.size();
        double error = n < 2 ? Double.NaN : StrictMath.sqrt(sumSquaredDeviations / (n - 1) / n);
        return new SampleMean(n, mean, error);
    }
}
