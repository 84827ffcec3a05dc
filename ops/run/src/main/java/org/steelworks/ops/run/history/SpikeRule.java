package org.steelworks.ops.run.history;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/** Detects spikes in a per-step metric, and outliers among a step's sample losses. */
public final class SpikeRule {

    /**
     * The baseline is the median of this many preceding steps. The window is short, so that a falling curve hides no
     * spike.
     */
    private static final int BASELINE_STEPS = 5;

    /** Steps on each side of a value from which the noise is estimated. */
    private static final int NOISE_STEPS = 20;

    /** The spike threshold in standard deviations. */
    private static final double THRESHOLD = 5;

    /** The outlier threshold, in standard deviations, for the samples of a step that is already suspect. */
    private static final double SAMPLE_THRESHOLD = 4;

    /** For normal noise, the median of the absolute values is this many standard deviations. */
    private static final double MAD_PER_SIGMA = 0.6745;

    /**
     * A spike, which may span consecutive steps.
     *
     * @param step its first step, 1-based
     * @param baseline the baseline before it
     */
    public record Spike(long step, double value, double baseline) {}

    private SpikeRule() {}

    /**
     * Finds the spikes of a curve. A non-finite value always exceeds the threshold.
     *
     * @param values one value per step, with step 1 at index 0
     * @param minRise the minimum rise as a fraction of the baseline, however low the noise is
     */
    public static List<Spike> spikes(double[] values, double minRise) {
        List<Spike> spikes = new ArrayList<>();
        boolean inSpike = false;
        for (int i = 0; i < values.length; i++) {
            double baseline = median(Arrays.stream(values, Math.max(0, i - BASELINE_STEPS), i));
            double rise = values[i] - baseline;
            boolean exceedsThreshold = !Double.isFinite(values[i])
                    || (rise > minRise * Math.abs(baseline) && rise > THRESHOLD * noise(values, i));
            // a further rise within a spike has its own cause, so it counts as a new spike
            if (exceedsThreshold && (!inSpike || values[i] > values[i - 1])) {
                spikes.add(new Spike(i + 1L, values[i], baseline));
            }
            inSpike = exceedsThreshold;
        }
        return spikes;
    }

    /** Estimates the noise's standard deviation from differences of adjacent values, which a trend barely affects. */
    private static double noise(double[] values, int index) {
        return median(IntStream.range(Math.max(1, index - NOISE_STEPS), Math.min(values.length, index + NOISE_STEPS))
                        .mapToDouble(i -> Math.abs(values[i] - values[i - 1])))
                / MAD_PER_SIGMA
                / Math.sqrt(2);
    }

    /**
     * Returns the loss above which a sample is an outlier within its step. If the worst sample is an outlier, so is
     * every sample more than half as far above the median.
     */
    static double outlierLoss(double[] losses) {
        double median = median(Arrays.stream(losses));
        // Estimate the noise from the lower half, which outliers do not affect.
        double noise =
                median(Arrays.stream(losses).filter(loss -> loss <= median).map(loss -> median - loss)) / MAD_PER_SIGMA;
        double maxExcess = Arrays.stream(losses).filter(Double::isFinite).max().orElse(median) - median;
        double threshold = SAMPLE_THRESHOLD * noise;
        return median
                + (maxExcess <= threshold ? threshold : Math.min(maxExcess / 2, Math.max(threshold, maxExcess / 4)));
    }

    /** The median of the finite values, or NaN if there are none. */
    private static double median(DoubleStream values) {
        double[] sorted = values.filter(Double::isFinite).sorted().toArray();
        return sorted.length == 0 ? Double.NaN : (sorted[sorted.length / 2] + sorted[(sorted.length - 1) / 2]) / 2;
    }
}
