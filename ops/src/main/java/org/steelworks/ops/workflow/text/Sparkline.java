package org.steelworks.ops.workflow.text;

import java.util.List;

/** Draws a series of values as one line of block characters. */
public final class Sparkline {
    static final String BARS = "▁▂▃▄▅▆▇█";

    private Sparkline() {}

    /**
     * Draws at most {@code width} bars, scaled between the lowest and highest. Neighbouring values are averaged to fit.
     */
    public static String of(List<Double> values, int width) {
        if (values.isEmpty()) {
            return "";
        }
        int bars = Math.min(width, values.size());
        double[] means = new double[bars];
        double min = Double.POSITIVE_INFINITY;
        double max = Double.NEGATIVE_INFINITY;
        for (int bar = 0; bar < bars; bar++) {
            int from = (int) ((long) bar * values.size() / bars);
            int to = (int) ((long) (bar + 1) * values.size() / bars);
            means[bar] = values.subList(from, to).stream()
                    .mapToDouble(Double::doubleValue)
                    .average()
                    .orElseThrow();
            min = Math.min(min, means[bar]);
            max = Math.max(max, means[bar]);
        }
        StringBuilder line = new StringBuilder();
        for (double mean : means) {
            double height = max > min ? (mean - min) / (max - min) : 0;
            line.append(BARS.charAt((int) Math.round(height * (BARS.length() - 1))));
        }
        return line.toString();
    }
}
