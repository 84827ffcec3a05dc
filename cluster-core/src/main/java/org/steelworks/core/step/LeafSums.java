package org.steelworks.core.step;

import java.util.Arrays;

/**
 * The per-leaf results of a leaf range, other than its gradient, in leaf order.
 *
 * @param losses each leaf's mean loss over its micro-batches, or its summed loss if the step normalises by token
 * @param targetCounts each leaf's number of target tokens
 * @param metrics the objective's summed logging metrics, a fixed number per leaf; empty for pretraining
 */
public record LeafSums(double[] losses, long[] targetCounts, double[] metrics) {
    /** Creates results without logging metrics. */
    public LeafSums(double[] losses, long[] targetCounts) {
        this(losses, targetCounts, new double[0]);
    }

    /** Returns the number of logging metrics per leaf. */
    public int metricsPerLeaf() {
        return losses.length == 0 ? 0 : metrics.length / losses.length;
    }

    boolean hasFiniteLosses() {
        return Arrays.stream(losses).allMatch(Double::isFinite);
    }

    /** Returns a copy that tells the other members that this range's gradient is not finite. */
    public LeafSums markedNonFinite() {
        return new LeafSums(Arrays.stream(losses).map(loss -> Double.NaN).toArray(), targetCounts, metrics);
    }
}
