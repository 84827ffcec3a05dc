package org.steelworks.ops.run.history;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/** Finds values that stand out from their neighbours by far more than the usual noise. */
public final class SpikeRule {

    /** Steps before a value whose median is its usual level. Few, so that a falling curve hides no spike. */
    private static final int LEVEL_STEPS = 5;

    /** Steps on each side of a value from which the noise is estimated. */
    private static final int NOISE_STEPS = 20;

    /** In standard deviations. */
    private static final double THRESHOLD = 5;

    /** The same for the samples of a step that is known to be suspect. */
    private static final double SAMPLE_THRESHOLD = 4;

    /** For normal noise, the median of the absolute values is this many standard deviations. */
    private static final double MEDIAN_DEVIATION = 0.6745;

    /**
     * Consecutive steps that stand out are one spike.
     *
     * @param step the first of them, from 1
     * @param usual the level before it
     */
    public record Spike(long step, double value, double usual) {}

    private SpikeRule() {}

    /**
     * A value that is not finite is always a spike.
     *
     * @param values by step, the first one at index 0
     * @param minRise a smaller fraction of the usual level is no spike, however calm the curve is
     */
    public static List<Spike> spikes(double[] values, double minRise) {
        List<Spike> spikes = new ArrayList<>();
        boolean inside = false;
        for (int i = 0; i < values.length; i++) {
            double usual = median(Arrays.stream(values, Math.max(0, i - LEVEL_STEPS), i));
            double rise = values[i] - usual;
            boolean high = !Double.isFinite(values[i])
                    || (rise > minRise * Math.abs(usual) && rise > THRESHOLD * noise(values, i));
            // a spike that is higher than the step before it has a cause of its own
            if (high && (!inside || values[i] > values[i - 1])) {
                spikes.add(new Spike(i + 1L, values[i], usual));
            }
            inside = high;
        }
        return spikes;
    }

    /** From the differences of neighbours, which a trend hardly changes. */
    private static double noise(double[] values, int at) {
        return median(IntStream.range(Math.max(1, at - NOISE_STEPS), Math.min(values.length, at + NOISE_STEPS))
                        .mapToDouble(i -> Math.abs(values[i] - values[i - 1])))
                / MEDIAN_DEVIATION
                / Math.sqrt(2);
    }

    /**
     * The loss above which a sample stands out from those of a step. Where the worst one is far above their median, so is every sample
     * that is at least half as far.
     */
    static double outlierLoss(double[] losses) {
        double median = median(Arrays.stream(losses));
        // from the lower half, which bad samples do not widen
        double noise =
                median(Arrays.stream(losses).filter(loss -> loss <= median).map(loss -> median - loss))
                        / MEDIAN_DEVIATION;
        double worst = Arrays.stream(losses).filter(Double::isFinite).max().orElse(median) - median;
        double far = SAMPLE_THRESHOLD * noise;
        return median + (worst <= far ? far : Math.min(worst / 2, Math.max(far, worst / 4)));
    }

    /** Of the finite values; NaN where there is none. */
    private static double median(DoubleStream values) {
        double[] sorted = values.filter(Double::isFinite).sorted().toArray();
        return sorted.length == 0 ? Double.NaN : (sorted[sorted.length / 2] + sorted[(sorted.length - 1) / 2]) / 2;
    }
}
