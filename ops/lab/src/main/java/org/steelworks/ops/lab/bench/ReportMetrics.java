package org.steelworks.ops.lab.bench;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.function.ToDoubleFunction;

/** Writes measurements into a report, rounded to three decimals. */
final class ReportMetrics {
    private static final double THOUSANDTHS = 1000;

    private ReportMetrics() {}

    /** Writes the median as {@code name}, and the minimum and maximum as {@code name_range}. */
    static void put(ObjectNode node, String name, Median median) {
        node.put(name, round(median.value()));
        node.putArray(name + "_range").add(round(median.min())).add(round(median.max()));
    }

    static double round(double value) {
        return Math.round(value * THOUSANDTHS) / THOUSANDTHS;
    }

    /** Writes the median and range of one metric over the samples. */
    static <S> void put(ObjectNode node, String name, List<S> samples, ToDoubleFunction<S> metric) {
        put(node, name, Median.of(samples, metric));
    }
}
