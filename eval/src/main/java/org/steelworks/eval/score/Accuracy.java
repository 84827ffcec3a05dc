package org.steelworks.eval.score;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/** A fraction of correct answers, with its 95 % Wilson confidence interval. */
public record Accuracy(long correct, long total) {
    /** The 97.5th percentile of the standard normal distribution. */
    private static final double Z = 1.959963984540054;

    public static <T> Accuracy of(List<T> samples, Predicate<T> isCorrect) {
        return new Accuracy(samples.stream().filter(isCorrect).count(), samples.size());
    }

    public double value() {
        return (double) correct / total;
    }

    public double low() {
        return correct == 0 ? 0 : bound(-1);
    }

    public double high() {
        return correct == total ? 1 : bound(1);
    }

    private double bound(int sign) {
        return (correct + Z * Z / 2 + sign * Z * Math.sqrt(correct * (1 - value()) + Z * Z / 4)) / (total + Z * Z);
    }

    public String percent() {
        return String.format(Locale.ROOT, "%.1f %%", 100 * value());
    }

    /** Formats the value with its sample size and interval. */
    public String describe() {
        return String.format(
                Locale.ROOT,
                "%s of %,d (95 %% confidence interval: %.1f to %.1f %%)",
                percent(),
                total,
                100 * low(),
                100 * high());
    }

    /** Returns the value under the given name, and the bounds of the interval under that name with a suffix. */
    public Map<String, Double> metrics(String name) {
        return new TreeMap<>(Map.of(name, value(), name + "_ci_low", low(), name + "_ci_high", high()));
    }
}
