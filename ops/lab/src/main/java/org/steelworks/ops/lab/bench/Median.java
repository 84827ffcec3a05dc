package org.steelworks.ops.lab.bench;

import java.util.Arrays;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/** The median, minimum and maximum of some measurements. */
record Median(double value, double min, double max) {
    static Median of(List<Double> values) {
        if (values.isEmpty()) {
            throw new IllegalArgumentException("nothing was measured");
        }
        double[] sorted =
                values.stream().mapToDouble(Double::doubleValue).sorted().toArray();
        int half = sorted.length / 2;
        double middle = sorted.length % 2 == 1 ? sorted[half] : (sorted[half - 1] + sorted[half]) / 2;
        return new Median(middle, sorted[0], sorted[sorted.length - 1]);
    }

    static Median of(double... values) {
        return of(Arrays.stream(values).boxed().toList());
    }

    static <S> Median of(List<S> samples, ToDoubleFunction<S> metric) {
        return of(samples.stream().mapToDouble(metric).toArray());
    }

    /** Summarises the element-wise ratios of a metric between two lists of samples. */
    static <S> Median ofRatios(List<S> numerators, List<S> denominators, ToDoubleFunction<S> metric) {
        return of(IntStream.range(0, numerators.size())
                .mapToObj(pair ->
                        metric.applyAsDouble(numerators.get(pair)) / metric.applyAsDouble(denominators.get(pair)))
                .toList());
    }
}
